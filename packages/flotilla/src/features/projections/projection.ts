import type { Needs } from '../../service/transaction.ts';
import { problemOfRetryPolicy } from '../../work/retry-policy.ts';
import { checkHandlesErasure } from '../events/model/erasure-rules.ts';
import type { Projection, ProjectionDefinition, ProjectionHandler } from './definition.ts';
import { projections } from './feature.ts';
import { throwInvalidProjection } from './invalid-projection.ts';
import { definitionOf } from './stored-definition.ts';
import { placeholder, tablePieces } from './table-names.ts';

/**
 * Defines a projection: tables that are derived from events, and can be built again from them. Each event takes effect
 * once, in the order of its log.
 *
 * @param name 1 to 24 of `a-z`, `0-9` and `_`, starting with a letter.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 * @example
 * const sales = projection('sales', {
 *   version: 1,
 *   tables: { sold: { columns: 'id text primary key, sku text not null', indexes: ['sku'] } },
 *   from: { orders: Orders },
 *   on: { orders: { placed: ({ id, sku }, { t, tables }) => t.run`insert into ${tables.sold} values (${id}, ${sku})` } },
 * });
 */
export function projection<Table extends string, const From extends Needs>(
	name: string,
	definition: ProjectionDefinition<Table, From>,
): Projection<Table> {
	const { version, tables: layout, retry, allowMissingEvents = false } = definition;
	if (!isName(name, 24)) throwInvalidProjection(name, `its name must be 1 to 24 ${nameRule}`);
	if (!Number.isInteger(version) || version < 1 || version > 9_999) {
		throwInvalidProjection(name, 'its version must be a whole number from 1 to 9999');
	}
	const problem = problemOfRetryPolicy(retry);
	if (problem !== undefined) throwInvalidProjection(name, problem);
	checkTables(name, layout);
	const tables = tablePieces(Object.keys(layout), (table) => placeholder(name, table));
	const handlers = handlersOf(name, definition);
	return {
		'~flotilla': 'projection',
		'~feature': projections,
		name,
		version,
		layout,
		handlers,
		definition: definitionOf({ layout, handlers }),
		tables,
		retry,
		allowMissingEvents,
	};
}

const nameRule = 'of a-z, 0-9 and _, starting with a letter';

function isName(name: string, lengthMax: number): boolean {
	return /^[a-z][a-z0-9_]*$/.test(name) && name.length <= lengthMax;
}

function checkTables(name: string, layout: Projection['layout']): void {
	for (const [table, { columns }] of Object.entries(layout)) {
		if (!isName(table, 20)) {
			throwInvalidProjection(name, `the name of its table '${table}' must be 1 to 20 ${nameRule}`);
		}
		if (!columns) throwInvalidProjection(name, `in its table '${table}', \`columns\` is missing`);
	}
}

function handlersOf(
	name: string,
	{ from, on }: { readonly from: Needs; readonly on: Readonly<Record<string, object>> },
): Projection['handlers'] {
	const handlers = new Map<string, ProjectionHandler>();
	for (const [source, events] of Object.entries(on)) {
		for (const [event, apply] of Object.entries(events)) {
			const type = from[source]?.events.get(event);
			if (type?.reach !== 'durable')
				throwInvalidProjection(name, `the log of '${source}' has no event '${event}'`);
			if (handlers.has(type.address))
				throwInvalidProjection(name, `it handles ${type.address} twice`);
			handlers.set(type.address, { type, apply });
		}
		const emitter = from[source];
		if (emitter) checkHandlesErasure(`The projection '${name}'`, emitter, Object.keys(events));
	}
	if (handlers.size === 0) throwInvalidProjection(name, 'it handles no event');
	return handlers;
}
