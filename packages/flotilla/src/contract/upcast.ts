import { errorText } from '../errors/error-text.ts';
import type { PersonalFields, Upcaster } from './definition.ts';
import type { WireSchema } from './schema.ts';

/** An event or a command whose data is stored. Its schema version is 1 plus the number of its upcasters. */
export interface Upcastable {
	/** The first one converts version 1 to 2, the second 2 to 3, and so on. */
	readonly upcasters: readonly Upcaster[];
	readonly personal?: PersonalFields | undefined;
}

/** An event with its current schema. */
export interface StoredType extends Upcastable {
	readonly data: WireSchema;
	readonly unversioned?: number | undefined;
}

/** Data in the current form, not yet validated; or the reason why there is none, as the rest of a sentence. */
export type Upcast =
	| { readonly value: unknown }
	| {
			readonly problem: string;
			/** An update of the reader solves `newer`, and the option `unversioned` solves `ambiguous`. */
			readonly cause: 'newer' | 'ambiguous' | 'upcaster';
	  };

export function schemaVersionOf({ upcasters }: Upcastable): number {
	return upcasters.length + 1;
}

export function isSchemaVersion(value: unknown): value is number {
	return Number.isSafeInteger(value) && (value as number) >= 1;
}

/** The option `from` as a list. */
export function upcastersOf({
	from = [],
}: {
	readonly from?: Upcaster | readonly Upcaster[] | undefined;
}): readonly Upcaster[] {
	return [from].flat();
}

/** Finds a problem with the options `from` and `unversioned`. Only services upcast, so a browser does not load this check. */
export function problemOfUpcasters(
	type: Upcastable & Pick<StoredType, 'unversioned'>,
): string | undefined {
	if (type.upcasters.some((one) => typeof one !== 'function'))
		return '`from` must be a function or an array of functions';
	const { unversioned = 1 } = type;
	const current = schemaVersionOf(type);
	if (isSchemaVersion(unversioned) && unversioned <= current) return undefined;
	return `\`unversioned\` is ${unversioned}, but must be a schema version from 1 to ${current}`;
}

/** Runs each upcaster from `version` on, once and in order. They may change `data` itself. Never throws. */
export function upcast(type: Upcastable, data: unknown, version: number): Upcast {
	const current = schemaVersionOf(type);
	if (version > current) {
		const problem = `has schema version ${version}, but this code reads only up to version ${current}. Deploy the code with the missing upcaster`;
		return { problem, cause: 'newer' };
	}
	let value = data;
	for (let step = version; step < current; step++) {
		try {
			value = (type.upcasters[step - 1] as Upcaster)(value as Parameters<Upcaster>[0]);
		} catch (error) {
			// The error may quote personal fields, under names that only the upcaster knows.
			const detail = type.personal === undefined ? `: ${errorText(error)}` : '';
			const problem = `failed in the upcaster from version ${step} to ${step + 1}${detail}`;
			return { problem, cause: 'upcaster' };
		}
	}
	return { value };
}
