import { z } from 'zod';
import type { Principal } from '../context/principal.ts';

/** The schema of a value that the operator API sends as it is. */
export type SchemaOf<T> = z.ZodType<T, T>;

/** An input without fields. */
export type NoInput = Readonly<Record<string, never>>;

/** An input that names one item. */
export interface ById {
	readonly id: string;
}

/** Creates the schema of an interface. The compiler checks that both have the same fields, including the optional ones. */
export function objectOf<T>(
	fields: { readonly [Key in keyof T]-?: z.ZodType<T[Key]> },
): SchemaOf<T> {
	return z.object(fields as z.ZodRawShape) as z.ZodType as SchemaOf<T>;
}

export const NoInput: SchemaOf<NoInput> = z.object({});

export const ById: SchemaOf<ById> = objectOf<ById>({ id: z.string().min(1) });

export const PrincipalSchema: SchemaOf<Principal> = objectOf<Principal>({
	subject: z.string(),
	issuer: z.string(),
	tenant: z.string().exactOptional(),
	scopes: z.array(z.string()),
});
