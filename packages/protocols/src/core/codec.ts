// Every JavaScript runtime has these two, but the language's own types do not.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
	encoding: string,
	options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

/** Turns values into bytes and back. A value has exactly one encoding, so it can be signed. */
export interface Codec<T> {
	/** @throws {RangeError} A number is negative or not whole, or a string has a lone surrogate. */
	encode(value: T): Uint8Array;
	/**
	 * The result shares its byte arrays with `bytes`.
	 *
	 * @throws {RangeError} The bytes are malformed, or of another version of the format.
	 */
	decode(bytes: Uint8Array): T;
}

/** The layout of a value in bytes. */
export interface Layout<T> {
	readonly write: (value: T, parts: (number | Uint8Array)[]) => void;
	readonly read: (cursor: { readonly bytes: Uint8Array; at: number }) => T;
}

type Fields<T> = { readonly [K in keyof T]: Layout<T[K]> };

/** The fields of each kind of a union. */
export type Variants<T extends { readonly kind: string }> = {
	readonly [V in T as V['kind']]: Fields<Omit<V, 'kind'>>;
};

/** The first byte of every encoding. */
const VERSION = 1;

export function codecOf<T>(layout: Layout<T>): Codec<T> {
	return {
		encode(value) {
			const parts: (number | Uint8Array)[] = [VERSION];
			layout.write(value, parts);
			const encoded = new Uint8Array(parts.reduce<number>((sum, part) => sum + lengthOf(part), 0));
			let at = 0;
			for (const part of parts) {
				if (typeof part === 'number') encoded[at] = part;
				else encoded.set(part, at);
				at += lengthOf(part);
			}
			return encoded;
		},
		decode(bytes) {
			const cursor = { bytes, at: 0 };
			const version = whole.read(cursor);
			if (version !== VERSION) malformed(`they have format ${version} instead of ${VERSION}`);
			const value = layout.read(cursor);
			return cursor.at === bytes.length ? value : malformed('more bytes follow the value');
		},
	};
}

function lengthOf(part: number | Uint8Array): number {
	return typeof part === 'number' ? 1 : part.length;
}

function malformed(reason: string): never {
	throw new RangeError(`Cannot decode the bytes: ${reason}.`);
}

/** 0 to 2^53 - 1, in unsigned LEB128. */
export const whole: Layout<number> = {
	write(value, parts) {
		if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`Cannot encode ${value}.`);
		let rest = value;
		for (; rest >= 128; rest = Math.floor(rest / 128)) parts.push(128 + (rest % 128));
		parts.push(rest);
	},
	read(cursor) {
		for (let value = 0, scale = 1; ; scale *= 128) {
			const byte = cursor.bytes[cursor.at++] ?? malformed('they end early');
			value += (byte % 128) * scale;
			if (!Number.isSafeInteger(value) || (byte === 0 && scale > 1)) {
				malformed('a number is too long');
			}
			if (byte < 128) return value;
		}
	},
};

export const flag: Layout<boolean> = {
	write: (value, parts) => whole.write(Number(value), parts),
	read: (cursor) => [false, true][whole.read(cursor)] ?? malformed('a flag is neither 0 nor 1'),
};

export const bytes: Layout<Uint8Array> = {
	write(value, parts) {
		whole.write(value.length, parts);
		parts.push(value);
	},
	read(cursor) {
		const length = whole.read(cursor);
		cursor.at += length;
		if (cursor.at > cursor.bytes.length) malformed('they end early');
		return cursor.bytes.subarray(cursor.at - length, cursor.at);
	},
};

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const text: Layout<string> = {
	write(value, parts) {
		if (!value.isWellFormed()) throw new RangeError('Cannot encode a lone surrogate.');
		bytes.write(encoder.encode(value), parts);
	},
	read(cursor) {
		const encoded = bytes.read(cursor);
		try {
			return decoder.decode(encoded);
		} catch {
			return malformed('a string is not UTF-8');
		}
	},
};

export function list<T>(item: Layout<T>): Layout<readonly T[]> {
	return {
		write(values, parts) {
			whole.write(values.length, parts);
			for (const value of values) item.write(value, parts);
		},
		read(cursor) {
			const values: T[] = [];
			for (let left = whole.read(cursor); left > 0; left--) values.push(item.read(cursor));
			return values;
		},
	};
}

/** Rejects a longer list, string or byte array before reading any of it. */
export function atMost<T>(length: number, { write, read }: Layout<T>): Layout<T> {
	return {
		write,
		read: (cursor) =>
			whole.read({ ...cursor }) > length ? malformed(`a length exceeds ${length}`) : read(cursor),
	};
}

/** The fields in the order of `fields`, without their names. */
export function struct<T>(fields: Fields<T>): Layout<T> {
	const names = Object.keys(fields) as (keyof T)[];
	return {
		write(value, parts) {
			for (const name of names) fields[name].write(value[name], parts);
		},
		read(cursor) {
			const value = {} as T;
			for (const name of names) value[name] = fields[name].read(cursor);
			return value;
		},
	};
}

/** The place of the kind in `variants`, then its fields. Add new kinds at the end. */
export function union<T extends { readonly kind: string }>(variants: Variants<T>): Layout<T> {
	const kinds = Object.keys(variants);
	const layouts = Object.values(variants).map((fields) => struct(fields as Fields<T>));
	return {
		write(value, parts) {
			const tag = kinds.indexOf(value.kind);
			whole.write(tag, parts);
			layouts[tag]?.write(value, parts);
		},
		read(cursor) {
			const tag = whole.read(cursor);
			const layout = layouts[tag] ?? malformed(`kind ${tag} is unknown`);
			return Object.assign(layout.read(cursor), { kind: kinds[tag] });
		},
	};
}
