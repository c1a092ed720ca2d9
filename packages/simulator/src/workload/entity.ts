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
