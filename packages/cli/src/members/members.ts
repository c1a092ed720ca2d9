import { connectTo, found } from '@flotilla/server/admin';
import {
	configNamed,
	exitCodes,
	type Flags,
	flagsOf,
	type Project,
	printable,
	printRows,
	projectOf,
	table,
	UsageError,
} from '@flotilla/server/cli';
import { findContracts } from '@flotilla/server/project';
import { readSettings } from '@flotilla/server/settings';
import { type AdminClient, adminClient, allPages, MembersAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { secretReader, withToken } from 'flotilla/internal';
import {
	type GroupAccess,
	inspectMembers,
	type MemberState,
	parseMembers,
	replaceMember,
} from 'flotilla/internal/replication';

type Options = {
	readonly address?: string;
	readonly members?: string;
	readonly config?: string;
	readonly data?: string;
	readonly json?: boolean;
};

/** Enough to copy large databases. A second call resumes. */
const REPLACE_MS = 600_000;

export async function list(options: Options): Promise<number> {
	const remote = remoteOf(options);
	const members = remote
		? await listThrough(remote)
		: await inspectMembers(await accessOf(options));
	return show(members, options);
}

export async function replace(
	member: string,
	options: Options & { readonly by: string },
): Promise<number> {
	const [by = '', address] = options.by.split('=');
	const remote = remoteOf(options);
	if (remote !== undefined) {
		await replaceThrough(remote, { member, by, address });
		return show(await listThrough(remote), options);
	}
	const known = await accessOf(options);
	const members = { ...known.members, ...(address !== undefined && { [by]: address }) };
	await replaceMember({ ...known, members }, { member, by, timeoutMs: REPLACE_MS, waits });
	if (by !== member) delete members[member];
	return show(await inspectMembers({ ...known, members }), options);
}

type Remote = AdminClient<(typeof MembersAdmin)['definition']>;

const NOT_REPLICATED = 'The app has no replicated databases.';

/** Returns a client if the command has an address. Otherwise it connects to the members' own ports, which needs no running app. */
function remoteOf({ address, members, config, data }: Options): Remote | undefined {
	const isDirect = (members ?? config ?? data) !== undefined;
	const url = address ?? (isDirect ? undefined : process.env.FLOTILLA_ADMIN_ADDRESS);
	return url ? adminClient(MembersAdmin, connectTo({ address: url })) : undefined;
}

async function listThrough(remote: Remote): Promise<readonly MemberState[]> {
	return found(await allPages((page) => remote.list({}, page)), NOT_REPLICATED);
}

async function replaceThrough(
	remote: Remote,
	change: Parameters<Remote['replace']>[0],
): Promise<void> {
	for (const endMs = performance.now() + REPLACE_MS; performance.now() < endMs;) {
		const [{ waitsFor }] = found(await remote.replace(change), NOT_REPLICATED);
		if (waitsFor === undefined) return;
		waits(waitsFor);
	}
	throw new UsageError(
		`The replacement of ${change.member} has not finished. Repeat the command to continue it.`,
	);
}

function waits(reason: string): void {
	console.error(`Waiting for ${printable(reason)}.`);
}

function show(members: readonly MemberState[], { json }: Options): number {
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
	const typed = flagsOf(options);
	const project = projectOrNone(typed);
	const {
		members,
		transport: { token: fleetToken } = {},
		mesh: { url: mesh } = {},
		dataDir: data,
		app = project.usualModule,
	} = await readSettings(project, typed);
	if (members === undefined)
		throw new UsageError('No members are configured here: add --members a=HOST:PORT.');
	const access = { host: nodeHost(), members: parseMembers(members) };
	if ((mesh ?? options.data) !== undefined) {
		if (data === undefined)
			throw new UsageError(
				'In a mesh, run this on the machine of a member, and name its directory with --data.',
			);
		return { ...access, mesh: await (await import('@flotilla/mesh')).storedIdentity(data) };
	}
	if (fleetToken !== undefined) {
		return { ...access, token: secretReader("'transport.token'", fleetToken)() };
	}
	if (app === undefined)
		throw new UsageError('Set FLOTILLA_FLEET_TOKEN, or run this in the directory of the app.');
	const { name } = typeof app === 'string' ? await findContracts(app) : app;
	return { ...access, token: (await withToken({}, access.host, name))?.token };
}

/** An operator needs no copy of the app. */
function projectOrNone(typed: Flags): Project {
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
