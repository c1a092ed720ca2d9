import { editDistance, nearest } from 'flotilla/internal';
import { schema, variableOf } from './schema.ts';
import { shardVariable } from './shards.ts';
import { leavesOf } from './value-types.ts';

const PREFIX = 'FLOTILLA_';

/** Variables that resemble those of the schema, and belong to commands. */
const OTHER_VARIABLES = [
	'FLOTILLA_CONFIG',
	'FLOTILLA_MESH_DIR',
	'FLOTILLA_TELEMETRY_TOKEN',
	'FLOTILLA_TOKEN',
];

const leaves = leavesOf(schema);
const variables = [...leaves.values()].flatMap(({ variable }) => variable ?? []);

/**
 * Suggests a key for an unknown one: an option of that name in another group, or else the nearest sibling.
 *
 * @param path The path of the unknown key: `['transport', 'tokn']`.
 */
export function suggestKey(path: readonly string[], siblings: readonly string[]): string {
	const key = path.at(-1) ?? '';
	const misplaced = [...leaves].find(
		([known, { variable }]) => `.${known}`.endsWith(`.${key}`) || variable === variableOf(key),
	);
	if (misplaced !== undefined && !leaves.has(path[0] ?? '')) return misplaced[0];
	return [...path.slice(0, -1), nearest(key, siblings)].join('.');
}

/**
 * Returns the variable that an unknown one was probably meant to be: it is misspelled, or has a word too many or too
 * few. Returns `undefined` for a known variable, and for one that is far from all, which may belong to another tool.
 */
export function suggestVariable(name: string): string | undefined {
	const known = [...variables, ...OTHER_VARIABLES];
	if (!name.startsWith(PREFIX) || known.includes(name)) return undefined;
	const [, shard] = /^FLOTILLA_(?=.*(?:SHARD|DATABASE))\D*(\d+)\D*$/.exec(name) ?? [];
	if (shard !== undefined) return shardVariable(shard);
	const misspelled = known.filter(
		(one) => Math.abs(one.length - name.length) <= 2 && editDistance(name, one) <= 2,
	);
	const reworded = variables.filter((one) => hasWordsOf(name, one) || hasWordsOf(one, name));
	const isLimit = (one: string): boolean => one.startsWith(`${PREFIX}LIMIT`);
	const limits = isLimit(name) ? variables.filter(isLimit) : [];
	return nearest(name, misspelled) ?? nearest(name, reworded) ?? nearest(name, limits);
}

function hasWordsOf(name: string, other: string): boolean {
	const words = name.split('_');
	return other.split('_').every((word) => words.includes(word));
}
