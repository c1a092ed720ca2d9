import { FlotillaError } from 'flotilla';
import { allowedTypes, knownFields } from 'flotilla/internal';
import { eventText } from './event-stream.ts';
import type { Route } from './routes.ts';

/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: the field of `resume` cannot carry a token both ways. */
export function checkResumption({ operation, http: { resumeField } }: Route): void {
	if (resumeField === undefined) return;
	const isText = (place: 'input' | 'output'): boolean => {
		const json = operation[place]?.json ?? {};
		const field = knownFields(json).get(resumeField);
		return (
			field?.required === (place === 'output') &&
			allowedTypes(field.schemas, json)?.has('string') === true
		);
	};
	if (operation.streaming && isText('input') && isText('output')) return;
	const message = `${operation.address} is invalid: \`resume\` needs a streaming result whose values have the string '${resumeField}', and an input in which it is optional.`;
	throw new FlotillaError('FLOTILLA_CONTRACT_INVALID', message);
}

/** Writes a value with its token as the id, which a browser sends as `Last-Event-ID` when it reconnects. */
export function resumableText(value: unknown, field: string | undefined): string {
	if (field === undefined) return eventText(value);
	const token = String((value as Readonly<Record<string, unknown>>)[field]);
	// A line break would begin another event.
	if (/^[!-~]{1,255}$/.test(token)) return `id: ${token}\n${eventText(value)}`;
	const message = `The field '${field}' resumes a stream, so it must be 1 to 255 printable ASCII characters without a space.`;
	throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', message);
}
