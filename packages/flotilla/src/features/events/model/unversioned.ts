import { sameJson } from '../../../call/input-digest.ts';
import { checkNow } from '../../../contract/schema.ts';
import { unknownFields } from '../../../contract/unknown-fields.ts';
import { type StoredType, schemaVersionOf, type Upcast, upcast } from '../../../contract/upcast.ts';
import { wireForm } from '../../../contract/wire-form.ts';

/** The result of taking an event for one version. */
interface Reading {
	readonly version: number;
	readonly value: unknown;
	/** The value without the fields that the schema lacks. */
	readonly known: unknown;
	readonly unknownCount: number;
}

/**
 * Upcasts an event without a schema version: one from an earlier release of Flotilla, or from another system. Tests
 * each version that it may have. If several are plausible and give different results, as after a change of unit, only
 * the option `unversioned` can decide.
 *
 * @param newest The highest possible version, unless the type declares one.
 */
export function upcastUnversioned(type: StoredType, json: string, newest: number): Upcast {
	const highest = type.unversioned ?? Math.min(newest, schemaVersionOf(type));
	if (highest === 1) return upcast(type, JSON.parse(json), 1);
	const valid = Array.from({ length: highest }, (_, index) => highest - index).flatMap(
		(version) => readingOf(type, json, version) ?? [],
	);
	// Events are stored without unknown fields, so a field that is left over shows that an upcaster was skipped.
	const fewest = Math.min(...valid.map(({ unknownCount }) => unknownCount));
	const [first, ...older] = valid.filter(({ unknownCount }) => unknownCount === fewest);
	// The validation of the caller names the mismatch.
	if (first === undefined) return upcast(type, JSON.parse(json), 1);
	if (type.unversioned !== undefined) return first;
	const rival = older.find(
		({ version, known }) => !sameJson(known, first.known) && !discardsField(type, json, version),
	);
	if (rival === undefined) return first;
	return {
		problem: `has no schema version, and reads differently as version ${rival.version} and ${first.version}. Set \`unversioned\` beside \`from\` to the newest version that was written without one`,
		cause: 'ambiguous',
	};
}

function readingOf(type: StoredType, json: string, version: number): Reading | undefined {
	const result = upcast(type, JSON.parse(json), version);
	if ('problem' in result) return undefined;
	const { value } = result;
	const checked = checkNow(type.data, value);
	if (checked.issues !== undefined) return undefined;
	const unknownCount = unknownFields(type.data.json, JSON.parse(JSON.stringify(value))).length;
	return { version, value, known: wireForm(type.data, value, checked.value), unknownCount };
}

/**
 * Whether the upcasters from a version lose a field that the event and the current schema both have, whatever its
 * value, as `{ ...old, memo: old.note }` does. That version did not have the field yet, so the event is newer.
 */
function discardsField(type: StoredType, json: string, version: number): boolean {
	const resultWith = (change: object): Upcast =>
		upcast(type, { ...JSON.parse(json), ...change }, version);
	const result = resultWith({});
	const isLost = (name: string): boolean =>
		'value' in result && Object(result.value)[name] === undefined;
	return Object.entries(JSON.parse(json)).some(
		([name, value]) =>
			unknownFields(type.data.json, { [name]: value }).length === 0 &&
			isLost(name) &&
			[undefined, `not ${JSON.stringify(value)}`].every((other) =>
				sameJson(resultWith({ [name]: other }), result),
			),
	);
}
