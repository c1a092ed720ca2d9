import type { DatabaseInspection } from '../host/database.ts';
import { basename } from '../node/paths.ts';
import { type EmbeddedEngine, isEmbedded } from './data-description.ts';
import type { Directories } from './data-directories.ts';
import { hostOf, isDatabase, locationOf, removalOf, type StoredData } from './stored-data.ts';

/** Where a start would keep the database of a service. */
export type Target =
	| { readonly engine: EmbeddedEngine | 'replicated'; readonly location: string }
	| ({ readonly engine: 'server' } & DatabaseInspection);

/** A start, and the data that exists before it. */
export interface Start {
	readonly directories: Directories;
	readonly stored: readonly StoredData[];
	/** The data in `directories.otherApps`. */
	readonly storedByOthers: readonly StoredData[];
	/** The names of all services of the app. */
	readonly services: readonly string[];
	/** The services of this process, each with its database if it has one. */
	readonly served: ReadonlyMap<string, Target | undefined>;
	/** Whether the other services may find their data in these directories, too. */
	readonly sharesDirectories: boolean;
}

/** Returns the reasons why a start would ignore existing data, each with both locations and the remedy. */
export function ignoredData(start: Start): readonly string[] {
	// Each rule may assume that those before it hold.
	for (const rule of [
		otherEngine,
		otherMember,
		killedRestore,
		otherDatabase,
		copies,
		otherProcess,
		renamedService,
		renamedApp,
		unrecorded,
	]) {
		const problems = [...rule(start)];
		if (problems.length > 0) return problems;
	}
	return [];
}

/** The data of services that the app no longer has, unless their files also hold that of a present one. */
export function orphans({ stored, services }: Start): readonly StoredData[] {
	const used = stored.filter(({ service }) => services.includes(service)).map(hostOf);
	return stored.filter(({ service }) => !services.includes(service) && !used.includes(service));
}

function* otherEngine({ directories, served }: Start): Iterable<string> {
	const member = directories.all.find(({ names }) => names.includes('replicated'));
	const target = served.values().find((one) => one !== undefined && one.engine !== 'replicated');
	if (member === undefined || target === undefined) return;
	yield `${member.path} belongs to a member of a group, but this start would use ${target.location}. Run it with 'member' and 'members'. To start empty, or if you have moved the data, move that directory away.`;
}

/** `flotilla up`, `restore` and `move` give each member a directory inside that of the app. */
function* otherMember({ directories: { own, main, all }, served }: Start): Iterable<string> {
	const members = all.filter(({ names }) => names.includes('replicated'));
	const isMember = served.values().some((one) => one?.engine === 'replicated');
	if (!isMember || own !== main || members.length === 0 || members.includes(own)) return;
	yield `The members have their data in ${members.map(({ path }) => path).join(', ')}, but this one would start empty in ${own.path}. Start it with its own directory.`;
}

function* killedRestore({ directories: { own }, served }: Start): Iterable<string> {
	if (served.size === 0 || own.names.includes('replicated')) return;
	if (!own.names.includes('replicated.partial')) return;
	yield `${own.path} has an incomplete restore. Run \`flotilla restore\` or \`flotilla move\` again.`;
}

function* otherDatabase({ stored, served }: Start): Iterable<string> {
	for (const [service, target] of served) {
		if (target === undefined) continue;
		const known = databasesOf(service, stored);
		for (const data of known.filter((one) => !isAt(one, target))) {
			const source = `${locationOf(data)}${target.engine === 'replicated' ? ', which is not replicated' : ''}`;
			yield `The data of '${service}' is in ${source}, but this start would use ${target.location}${stateOf(target)}. Start with the previous settings, or restore the database. \`flotilla move\` takes data along. To start empty, or if you have moved the data, use a new data directory, or ${removalOf(data)}.`;
		}
		if (known.length === 0 && target.engine === 'server' && target.otherLocation !== undefined) {
			yield `The data of '${service}' is in ${target.otherLocation}, but this start would use ${target.location}, which is empty. Start with the previous layout. To start empty, rename or drop the former.`;
		}
	}
}

function* copies({ stored, served }: Start): Iterable<string> {
	for (const service of served.keys()) {
		const files = stored.filter((data) => data.service === service && isEmbedded(data.kind));
		if (files.length < 2) continue;
		yield `'${service}' has ${files.length} databases, and can use only one: ${files.map(locationOf).join(' and ')}. Keep one: ${files.map(removalOf).join(', or ')}.`;
	}
}

function* otherProcess({ stored, services, served, sharesDirectories }: Start): Iterable<string> {
	if (sharesDirectories) return;
	for (const data of stored) {
		const { service, kind } = data;
		if (
			!services.includes(service) ||
			served.has(service) ||
			kind === 'server' ||
			kind === 'replicated'
		)
			continue;
		yield `The data of '${service}' is in ${locationOf(data)}, but 'serve' leaves that service to a process with another data directory. Serve it here, or ${removalOf(data)}, and put the files into the directory of that process.`;
	}
}

/** A service without data beside data without a service. Removing a service alone, as a rollback does, is allowed. */
function* renamedService(start: Start): Iterable<string> {
	const { stored, served } = start;
	for (const data of orphans(start)) {
		const empty = served.keys().find((service) => {
			if (served.get(service) !== undefined) return startsEmpty(service, start);
			// A service without a database leaves no record, so only data of another such service may be its own.
			const wasAlike = databasesOf(data.service, stored).length === 0;
			return wasAlike && !stored.some((one) => one.service === service);
		});
		if (empty === undefined) continue;
		const location = served.get(empty)?.location ?? start.directories.own.path;
		yield `The app has no service '${data.service}', whose data is in ${locationOf(data)}, and '${empty}' would start empty in ${location}. If the service was renamed, restore its name, or rename its data too. If it was removed, or the data belongs to another app, ${removalOf(data)}.`;
	}
}

function* renamedApp(start: Start): Iterable<string> {
	const { stored, storedByOthers, served, directories } = start;
	const data = storedByOthers.find(
		({ service }) => served.has(service) && startsEmpty(service, start),
	);
	if (data === undefined || stored.length > 0) return;
	const { path, description } = data.directory;
	const { main } = directories;
	if (description?.app === basename(main.path)) {
		yield `'${data.service}' has data in ${locationOf(data)}, from a start with the data directory ${path}, but would start empty in ${served.get(data.service)?.location ?? main.path}. Start with that directory (FLOTILLA_DATA). To start empty, create the directory ${main.path}.`;
		return;
	}
	yield `'${data.service}' has data in ${locationOf(data)} under the app name '${description?.app}', but would start empty in ${served.get(data.service)?.location ?? main.path}. If the app was renamed, restore its name, or rename ${path} to ${main.path} and change "app" in its flotilla.json. If this is another app, create the directory ${main.path}.`;
}

/** Earlier versions recorded nothing about a server. A directory that they have used and that has no data hints at one. */
function* unrecorded(start: Start): Iterable<string> {
	const { directories, stored, services, served } = start;
	const used = directories.all.filter(
		({ description }) => description?.instance && !description.appDir,
	);
	const hasData =
		stored.some(isDatabase) || directories.all.some(({ names }) => names.includes('replicated'));
	const isPart = served.size < services.length && start.sharesDirectories;
	const target = served.values().find((one) => one !== undefined);
	if (used.length === 0 || hasData || isPart || target === undefined) return;
	if (!served.keys().every((service) => startsEmpty(service, start))) return;
	const paths = used.map(({ path }) => path).join(', ');
	yield `An earlier version has run in ${paths} without SQLite files, probably on a database server, but this start would use ${target.location}, which is empty. Start with the previous 'database' (FLOTILLA_DATABASE). To start empty, delete flotilla.json there.`;
}

function databasesOf(name: string, stored: readonly StoredData[]): readonly StoredData[] {
	return stored.filter((data) => data.service === name && isDatabase(data));
}

function startsEmpty(service: string, { stored, served }: Start): boolean {
	const target = served.get(service);
	return target?.engine === 'server'
		? target.id === undefined
		: databasesOf(service, stored).length === 0;
}

function isAt({ kind, record }: StoredData, target: Target): boolean {
	if (target.engine !== 'server') return kind === target.engine;
	return record?.engine === 'server' && record.id === target.id;
}

function stateOf(target: Target): string {
	if (target.engine !== 'server') return '';
	return target.id === undefined ? ', which is missing or empty' : ', which holds other data';
}
