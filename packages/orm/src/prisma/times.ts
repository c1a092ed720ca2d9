// Prisma's adapter sends times without a zone, and discards the zone of those that it reads. That is right only in a session on
// UTC. The zone of the session stays as it is, because the service's other SQL depends on it.
import type { PrismaPg } from '@prisma/adapter-pg';
import { dateOf, textOfDate } from 'flotilla/internal';
import pg from 'pg';
import type { PgQueryConfig } from '../pg/result.ts';

type Adapter = Awaited<ReturnType<PrismaPg['connect']>>;
type Queryable = Pick<Adapter, 'queryRaw' | 'executeRaw'>;
type Query = Parameters<Adapter['queryRaw']>[0];
type ArgumentType = Query['argTypes'][number];

/** Makes an adapter, or one of its transactions, send each time with its zone. A type without a zone ignores that. */
export function sendingZones<T extends Queryable>(queryable: T): T {
	const queryRaw = queryable.queryRaw.bind(queryable);
	const executeRaw = queryable.executeRaw.bind(queryable);
	return Object.assign(queryable, {
		queryRaw: (query: Query) => queryRaw(withZones(query)),
		executeRaw: (query: Query) => executeRaw(withZones(query)),
	});
}

function withZones(query: Query): Query {
	const { args, argTypes } = query;
	return {
		...query,
		args: args.map((value, at) => withZone(value, argTypes[at])),
		// The adapter would parse the text again.
		argTypes: argTypes.map((type) =>
			type.scalarType === 'datetime' ? { ...type, scalarType: 'string' } : type,
		),
	};
}

function withZone(value: unknown, type: ArgumentType | undefined): unknown {
	if (Array.isArray(value) && type?.arity === 'list')
		return value.map((one) => withZone(one, type));
	const date =
		typeof value === 'string' && type?.scalarType === 'datetime' ? new Date(value) : value;
	// `time` accepts a date before the time, but no `T` between them.
	return date instanceof Date ? textOfDate(date).replace('T', ' ') : value;
}

const TIMESTAMPTZ_ARRAY = 1185;

const converters = new Map<number, (text: string) => string>([
	[pg.types.builtins.TIMESTAMPTZ, instantsInUtc],
	[TIMESTAMPTZ_ARRAY, instantsInUtc],
	[pg.types.builtins.TIMETZ, timeInUtc],
]);

/** Converts each time with a zone to UTC, before the parsers of the adapter get it. */
export function readingUtc(config: PgQueryConfig): PgQueryConfig {
	const { types = pg.types } = config;
	const getTypeParser = (type: number): ((text: string) => unknown) => {
		const [parse, convert] = [types.getTypeParser(type, 'text'), converters.get(type)];
		return convert === undefined ? parse : (text) => parse(convert(text));
	};
	return { ...config, types: { getTypeParser } };
}

function instantsInUtc(text: string): string {
	return text.replaceAll(/\d[^"]*/g, (instant) => dateOf(instant)?.toISOString() ?? instant);
}

function timeInUtc(text: string): string {
	return dateOf(`1970-01-01 ${text}`)?.toISOString().slice(11, -1) ?? text;
}
