import type { Principal } from 'flotilla';

export type Scalar = string | number;

/** The fields of one object in an earlier call or its response. They belong together, such as an id and its version. */
export interface Entity {
	/** Its operation and its path there. */
	readonly origin: string;
	readonly topic: readonly string[];
	readonly fields: ReadonlyMap<string, Scalar>;
	/** The caller; `undefined` for an anonymous one. */
	readonly principal: Principal | undefined;
}

export function isScalar(value: unknown): value is Scalar {
	return typeof value === 'string' || typeof value === 'number';
}

/** The fields of an input or a response. A value that has none becomes the field `value`. */
export function asObject(value: unknown): object {
	if (value === undefined || value === null) return {};
	return typeof value === 'object' && !Array.isArray(value) ? value : { value };
}

/** The names of the fields that have a scalar, at any depth. The items of a list have its name. */
export function fieldsWith(scalar: Scalar, value: unknown, name = ''): readonly string[] {
	if (value === scalar) return [name];
	if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
	return Object.entries(value).flatMap(([key, member]) =>
		fieldsWith(scalar, member, Array.isArray(value) ? name : key),
	);
}
