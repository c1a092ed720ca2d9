import { lastingAddress } from '../../context/identity.ts';
import { schemaVersionOf } from '../../contract/upcast.ts';
import type { Projection, ProjectionHandler } from './definition.ts';

interface StoredDefinition {
	/** The lasting addresses of its events. */
	readonly events: readonly string[];
	/** Their schema versions; absent if all are 1. */
	readonly versions?: readonly number[];
}

/** The tables of a projection, and its events with their schema versions, as JSON. Order, white space and major versions do not count. */
export function definitionOf({
	layout,
	handlers,
}: Pick<Projection, 'layout' | 'handlers'>): string {
	const tables = Object.entries(layout).map(([table, { columns, indexes = [] }]) => [
		table,
		[columns, ...indexes].join(';').replaceAll(/\s+/g, ''),
	]);
	const events = [...handlers.keys()].sort();
	const versions = events.map((event) =>
		schemaVersionOf((handlers.get(event) as ProjectionHandler).type),
	);
	return JSON.stringify({
		tables: Object.fromEntries(tables.sort()),
		events: events.map(lastingAddress),
		...(versions.some((version) => version > 1) && { versions }),
	});
}

/** A stored definition as `definitionOf` spells it. Earlier releases kept the major versions in its addresses. */
export function withLastingAddresses(definition: string): string {
	const stored: StoredDefinition = JSON.parse(definition);
	const events = stored.events.map(lastingAddress);
	return events.join() === stored.events.join()
		? definition
		: JSON.stringify({ ...stored, events });
}

/** The part of a definition that must not change within a version. */
export function structureOf(definition: string): string {
	return JSON.stringify({ ...JSON.parse(definition), versions: undefined });
}

/** The schema versions of its events as text; empty without upcasters. */
export function upcastingOf(definition: string): string {
	return (JSON.parse(definition) as StoredDefinition).versions?.join('.') ?? '';
}

/** Whether two definitions read the events that both handle with the same upcasters, and so in the same units. */
export function haveSameUpcasters(left: string, right: string): boolean {
	const others = schemaVersionsOf(right);
	return [...schemaVersionsOf(left)].every(([event, own]) => (others.get(event) ?? own) === own);
}

function schemaVersionsOf(definition: string): ReadonlyMap<string, number> {
	const { events, versions }: StoredDefinition = JSON.parse(definition);
	return new Map(events.map((event, at) => [event, versions?.[at] ?? 1]));
}
