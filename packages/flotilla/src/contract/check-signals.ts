import { isRequiredText } from './compile-events.ts';
import { compileSchema } from './compile-schema.ts';
import type { Contract } from './contract.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { isMemberName, memberNameRule, rejectUnknownKeys } from './naming.ts';

/** Validates the signals of a contract. Only its service uses them, so browsers do not load this. */
export function checkSignals({ name: service, definition }: Contract): void {
	for (const [name, given] of Object.entries(definition.signals ?? {})) {
		const place = `The signal ${service}@${definition.version}/${name}`;
		const reject = (reason: string): never =>
			throwInvalidContract(`${place} is invalid: ${reason}.`);
		if (!isMemberName(name)) reject(`its name must be ${memberNameRule}`);
		if (typeof given !== 'object' || given === null || '~standard' in given)
			reject('it must be an object, such as `{ data: schema }` or `{}`');
		rejectUnknownKeys(place, given, ['description', 'data', 'key']);
		const { data, key } = given;
		const json = data && compileSchema(`the signal '${name}'`, 'data', data).json;
		if (key !== undefined && !(json && isRequiredText(json, key)))
			reject(`its \`key\` is '${key}', but must name a required string field of its data`);
	}
}
