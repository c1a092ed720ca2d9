/** The schema in a generated client of Prisma, as a string of JSON. */
const INLINE_SCHEMA = /"inlineSchema": (".*")/;
const STATEFUL_DEFAULT = /@default\(\s*((?:cuid|nanoid)\(\d*\)|uuid\(7\))/;

/**
 * Prisma makes some ids from counters and pools in its CommonJS runtime, which all processes and runs of a thread share.
 *
 * @throws {TypeError} The module is a generated client that uses them, so a seed would not replay its run.
 */
export function rejectStatefulPrismaDefaults(url: string, source: string): void {
	if (!source.includes('@prisma/client/runtime/')) return;
	const schema: string = JSON.parse(INLINE_SCHEMA.exec(source)?.[1] ?? '""');
	const [, generator] = STATEFUL_DEFAULT.exec(schema.replaceAll(/\/\/.*/g, '')) ?? [];
	if (generator === undefined) return;
	throw new TypeError(
		`${url} is a client of Prisma whose schema has @default(${generator}). That keeps state between runs, so a seed would not replay. ` +
			'Use uuid(), ulid() or a default of the database, or let the handler pass the id.',
	);
}
