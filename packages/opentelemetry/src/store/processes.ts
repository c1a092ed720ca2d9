import { type Attributes, boundedName } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Input, NewMark, Output } from '../queries.ts';
import { endless, type Search } from './search.ts';
import { hourMs } from './series.ts';
import type { Tables } from './tables.ts';

export interface ProcessRow {
	readonly id: number;
	readonly instance: string;
	readonly run: string | null;
	readonly firstMs: number;
	readonly lastMs: number;
	/** JSON */
	readonly services: string;
	/** JSON */
	readonly attributes: string;
}

const other: Attributes = { 'service.name': 'other', 'service.instance.id': 'other' };

/**
 * Notes that a process has sent something, and returns its id. The oldest batch of a run marks a deploy. It need not be
 * the first to arrive.
 */
export function seeProcess(tables: Tables, resource: Attributes, atMs: number): number {
	const { 'service.name': service, ...attributes } = resource;
	const named = (name: string) => (name in resource ? boundedName(resource[name]) : null);
	const instance = named('service.instance.id');
	const run = named('flotilla.run.id');
	const key = JSON.stringify([instance, run ?? service, named('process.pid')]);
	const [known] = tables.all<Pick<ProcessRow, 'id' | 'firstMs'>>(
		'update processes set firstMs = min(firstMs, ?), lastMs = max(lastMs, ?) where key = ? returning id, firstMs',
		atMs,
		atMs,
		key,
	);
	if (known !== undefined) {
		if (run !== null && known.firstMs === atMs) backdateDeploy(tables, run, atMs);
		return known.id;
	}
	const count = tables.number('select count(*) from processes where lastMs > ?', atMs - hourMs);
	if (count >= limits.processes && resource !== other) return seeProcess(tables, other, atMs);
	const services = String(resource['flotilla.services'] || service).split(',', limits.resultRows);
	const app = named('service.namespace') ?? named('service.name');
	if (run !== null) {
		const text = boundedName(['the start of', app, named('service.version')].join(' ').trim());
		tables.run("insert or ignore into marks values (?, 'deploy', ?, ?, ?)", run, text, atMs, atMs);
		backdateDeploy(tables, run, atMs);
	}
	return tables.insert(
		'insert into processes values (null, ?, ?, ?, ?, ?, ?, ?, ?)',
		key,
		instance,
		run,
		app,
		atMs,
		atMs,
		JSON.stringify(services),
		JSON.stringify(attributes),
	);
}

function backdateDeploy(tables: Tables, run: string, atMs: number): void {
	const sql =
		"update marks set fromMs = ?, toMs = ? where id = ? and kind = 'deploy' and fromMs > ?";
	tables.run(sql, atMs, atMs, run, atMs);
}

export function writeMark(tables: Tables, mark: NewMark): void {
	const { id, kind, text, fromMs, toMs, services = [] } = mark;
	if (services.length === 0) tables.run('delete from mark_services where mark = ?', id);
	else
		tables.run('insert or replace into mark_services values (?, ?)', id, JSON.stringify(services));
	tables.run('insert or replace into marks values (?, ?, ?, ?, ?)', id, kind, text, fromMs, toMs);
}

export function processes(search: Search, input: Input<'processes'>): Output<'processes'> {
	const sql = 'select * from processes where lastMs >= ? and firstMs <= ? order by id desc';
	const page = search.page<ProcessRow>(input, sql, input.fromMs ?? 0, input.toMs ?? endless);
	const rows = page.rows.map(({ instance, run, firstMs, lastMs, services, attributes }) => ({
		instance,
		firstMs,
		lastMs,
		...(run !== null && { run }),
		services: JSON.parse(services),
		attributes: JSON.parse(attributes),
	}));
	return { ...page, rows };
}

export function runs(search: Search, input: Input<'runs'>): Output<'runs'> {
	return search.page(
		input,
		`select run as id, app, min(firstMs) as firstMs, max(lastMs) as lastMs, count(*) as processes
		from processes where run is not null group by run order by 3 desc`,
	);
}

export function marks(search: Search, input: Input<'marks'>): Output<'marks'> {
	const sql = 'select * from marks where toMs >= ? and fromMs <= ? order by fromMs desc';
	return search.page(input, sql, input.fromMs ?? 0, input.toMs ?? endless);
}
