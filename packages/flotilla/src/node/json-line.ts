import { configure } from 'safe-stable-stringify';
import { stringOf, withCauses } from '../errors/error-text.ts';

/** For values that `JSON.stringify` rejects, such as cycles and bigints. */
const stringifySafely = configure({ maximumDepth: 5, maximumBreadth: 100 });

/** Formats fields as a JSON object on one line, after the `head`. A value without a JSON form is omitted or described. */
export function jsonLine(
	head: { readonly level: string; readonly time: string; readonly message: string },
	fields: Readonly<Record<string, unknown>>,
): string {
	let line = JSON.stringify(head).slice(0, -1);
	for (const [name, value] of Object.entries(fields)) {
		const json = jsonOf(name === 'err' && value instanceof Error ? errorFields(value) : value);
		if (json !== undefined) line += `,${JSON.stringify(name)}:${json}`;
	}
	return `${line}}\n`;
}

/** By the convention of pino and bunyan, the field `err` holds an error. */
function errorFields(error: Error): object {
	return {
		...error,
		type: error.name,
		message: withCauses(error).map(messageOf).join(': '),
		stack: error.stack,
	};
}

function messageOf(error: unknown): string {
	return error instanceof Error ? error.message : stringOf(error);
}

function jsonOf(value: unknown): string | undefined {
	try {
		return JSON.stringify(value);
	} catch {
		try {
			return stringifySafely(value);
		} catch {
			return '"[unable to serialize]"';
		}
	}
}
