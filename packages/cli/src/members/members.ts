import {
	configNamed,
	type Project,
	projectOf,
	type TypedSettings,
	typedSettings,
} from '@flotilla/server/cli';
import { readSettings } from '@flotilla/server/project';
import { nodeHost, withToken } from 'flotilla/engine';
import {
	type GroupAccess,
	inspectMembers,
	parseMembers,
	replaceMember,
} from 'flotilla/replication';
import { findContracts } from '../contract/find-contracts.ts';
import { exitCodes } from '../exit-codes.ts';
import { printRows } from '../terminal/print-rows.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';

type Options = {
	readonly members?: string;
	readonly config?: string;
	readonly data?: string;
	readonly json?: boolean;
};

/** Enough to copy large databases. A second call goes on. */
const REPLACE_MS = 600_000;

export async function list(options: Options): Promise<number> {
	return show(await accessOf(options), options);
}

export async function replace(
	member: string,
	options: Options & { readonly by: string },
): Promise<number> {
	const known = await accessOf(options);
	const [by = '', address] = options.by.split('=');
	const members = { ...known.members, ...(address !== undefined && { [by]: address }) };
	const waits = (reason: string): void => console.error(`Waiting for ${reason}.`);
	await replaceMember({ ...known, members }, { member, by, timeoutMs: REPLACE_MS, waits });
	if (by !== member) delete members[member];
	return show({ ...known, members }, options);
}

async function show(access: GroupAccess, { json }: Options): Promise<number> {
	const members = await inspectMembers(access);
	printRows(members, json, () => {
		const rows = members.map(({ name, address, role, term, appliedIndex, lagEntries }) =>
			[name, address, role, term, appliedIndex, lagEntries].map((cell) => `${cell ?? '-'}`),
		);
		const errors = members.flatMap(({ name, error }) => (error ? [`${name}: ${error}`] : []));
		return [
			table([['MEMBER', 'ADDRESS', 'ROLE', 'TERM', 'APPLIED', 'LAG'], ...rows]),
			...errors,
		].join('\n');
	});
	return members.some(({ role }) => role === 'leader') ? exitCodes.ok : exitCodes.found;
}

async function accessOf(options: Options): Promise<GroupAccess> {
	const typed = typedSettings(options);
	const project = projectOrNone(typed);
	const {
		members,
		fleetToken,
		mesh,
		data,
		app = project.usualModule,
	} = await readSettings(project, typed);
	if (members === undefined)
		throw new UsageError('No members are configured here: add --members a=HOST:PORT.');
	const access = { host: nodeHost(), members: parseMembers(members) };
	if ((mesh ?? options.data) !== undefined) {
		if (data === undefined)
			throw new UsageError(
				'In a mesh, run this on the machine of a member, and name its folder with --data.',
			);
		return { ...access, mesh: await (await import('@flotilla/mesh')).storedIdentity(data) };
	}
	if (fleetToken !== undefined) return { ...access, token: fleetToken };
	if (app === undefined)
		throw new UsageError('Set FLOTILLA_FLEET_TOKEN, or run this in the folder of the app.');
	return {
		...access,
		token: (await withToken({}, access.host, (await findContracts(app)).name))?.token,
	};
}

/** An operator needs no copy of the app. */
function projectOrNone(typed: TypedSettings): Project {
	try {
		return projectOf(undefined, typed);
	} catch (error) {
		if (configNamed(typed) !== undefined) throw error;
		return {
			directory: process.cwd(),
			configFile: undefined,
			module: undefined,
			usualModule: undefined,
		};
	}
}
