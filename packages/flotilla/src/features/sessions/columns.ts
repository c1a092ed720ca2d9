import type { Schema } from '../../contract/schema.ts';

type Row<Types> = {
	readonly [Name in keyof Types]: Types[Name] extends 'string' ? string : number;
};

/** Makes a schema for rows of texts and numbers, because this package has no library for schemas. */
export function columns<const Types extends Readonly<Record<string, 'string' | 'number'>>>(
	types: Types,
): Schema<Row<Types>> {
	const names = Object.keys(types);
	const properties = Object.fromEntries(names.map((name) => [name, { type: types[name] }]));
	const json = () => ({ type: 'object', properties, required: names });
	const validate = (value: unknown) => {
		const row = value as Readonly<Record<string, unknown>>;
		const wrong = names.filter((name) => typeof row[name] !== types[name]);
		if (wrong.length === 0) return { value: row as Row<Types> };
		return { issues: wrong.map((name) => ({ path: [name], message: `is no ${types[name]}` })) };
	};
	const standard = { version: 1, vendor: 'flotilla', validate } as const;
	return { '~standard': { ...standard, jsonSchema: { input: json, output: json } } } as Schema<
		Row<Types>
	>;
}
