import { dirname } from 'node:path';
import { exampleOf, type JsonObject } from '@flotilla/api-page';
import { shellWord, shownPath, upwards } from '@flotilla/server/cli';
import type { Contract } from 'flotilla';
import { knownFields, type Operation } from 'flotilla/internal';

/** Among this many operations, at least one can be called. */
const TRIED_MAX = 100;

/**
 * Makes a shell command that calls an operation of an app with valid input. Prefers queries to
 * commands, and operations without declared errors.
 *
 * @param options.isOpen Whether `flotilla call` can use the developer token.
 */
export async function callLine(
	contracts: readonly Contract[],
	{ data, isOpen }: { readonly data: string; readonly isOpen: boolean },
): Promise<string | undefined> {
	const operations = contracts
		.flatMap(({ operations }) => [...operations.values()])
		.filter(({ http, auth, streaming }) => {
			return http !== undefined && !streaming && (isOpen || auth === 'public');
		})
		.toSorted((left, right) => doubtsAbout(left) - doubtsAbout(right));
	for (const operation of operations.slice(0, TRIED_MAX)) {
		const input = await allowedInput(operation);
		if (input === undefined) continue;
		const words = ['call', `${operation.service}.${operation.name}`];
		if (Object.keys(input).length > 0) words.push(JSON.stringify(input));
		if (!isFoundFrom(process.cwd(), data)) words.push('--data', shownPath(data));
		return `npx flotilla ${words.map(shellWord).join(' ')}`;
	}
	return undefined;
}

/** Ranks operations: the lower, the more likely the call succeeds. */
function doubtsAbout({ kind, errors, input }: Operation): number {
	const fields = input === undefined ? [] : [...knownFields(input.json).values()];
	const isAsked = fields.some(({ required }) => required);
	return errors.size * 2 + Number(isAsked) + Number(kind === 'command');
}

async function allowedInput({ input }: Operation): Promise<object | undefined> {
	if (input === undefined) return {};
	const schema = input.json as JsonObject;
	for (const example of [{}, exampleOf(schema, schema)]) {
		const { issues } = await input.check(example);
		if (issues === undefined) return example as object;
	}
	return undefined;
}

/** Whether `flotilla call` finds the app without arguments. */
function isFoundFrom(directory: string, data: string): boolean {
	return upwards(directory).some((one) => dirname(data) === `${one}/.flotilla`);
}
