import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { App } from 'flotilla';
import { adminClient, ReplicationAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { catchUpMembers } from 'flotilla/internal/replication';
import { connectToPorts, type OperationsPort, readPort } from '../../admin/operations-port.ts';
import { backupLimits } from '../limits.ts';
import { noDatabase, type Source } from '../open-source.ts';
import { type BackUpOptions, fail } from '../options.ts';
import { beginAtOneMoment } from '../sqlite/one-moment.ts';
import { SqliteTables } from '../sqlite/sqlite-tables.ts';
import {
	findGroupData,
	type GroupLocation,
	hasMember,
	lockMembers,
	replicatedIn,
} from './member-directories.ts';

type Options = BackUpOptions & GroupLocation;

/** The last entry of the log in each database. */
type Entries = Readonly<Record<string, number>>;

/** The member whose files are read. */
interface Origin {
	readonly directory: string;
	/** Present while it runs: it applies the log to each database at its own pace. */
	readonly isOneMoment?: (entries: Entries) => Promise<boolean>;
	readonly warnings?: readonly string[];
}

/** Opens the databases of one member at one position of the log, with every write that was acknowledged before the call. */
export async function openGroup(
	app: App,
	options: Options,
	opened: AsyncDisposableStack,
): Promise<Source> {
	const present = options.memberDirs.filter(hasMember);
	const directory =
		present[0] ??
		fail(
			`No member has data in ${options.memberDirs.join(', ')}. On the machine of one member, name it with --member.`,
		);
	const ports = present.flatMap((one) => readPort(one) ?? []);
	let origin: Origin = { directory };
	try {
		if (ports.length > 0) origin = await currentMember(ports);
		else {
			await lockMembers(app, { ...options, memberDirs: present }, opened);
			await catchUp(present, options.signal);
		}
	} catch (cause) {
		options.signal?.throwIfAborted();
		if (!options.allowStale)
			fail(
				`No majority has confirmed that the data is current. Start the members with their operations ports, or accept a loss with --allow-stale: ${(cause as Error).message}`,
				cause,
			);
		origin = {
			directory,
			warnings: [
				`No majority has confirmed the data in ${directory}. The snapshot may lack acknowledged writes, and its services may show different moments.`,
			],
		};
	}
	return openMember(app, { ...options, ...origin }, opened);
}

/** Brings the files of a stopped group up to date. Lock its directories first. */
export async function catchUp(
	memberDirs: readonly string[],
	given: AbortSignal | undefined,
): Promise<void> {
	const timeout = AbortSignal.timeout(backupLimits.catchUpMs);
	const signal = AbortSignal.any(given ? [given, timeout] : [timeout]);
	await catchUpMembers(memberDirs.map(replicatedIn), { host: nodeHost(), signal }).catch(
		(cause) => {
			if (!timeout.aborted) throw cause;
			fail(
				`The members in ${memberDirs.join(', ')} have not caught up. Start them, and read their logs.`,
				cause,
			);
		},
	);
}

export async function openMember(
	app: App,
	options: Options & Origin,
	opened: AsyncDisposableStack,
): Promise<Source> {
	const { signal, isOneMoment, warnings = [] } = options;
	const stored = await findGroupData(app, options);
	const directory = replicatedIn(options.directory);
	const readers = new Map<string, SqliteTables>();
	for (const service of app.services.filter(({ migrations }) => migrations !== undefined)) {
		const { name } = service.contract;
		if (!existsSync(join(directory, `${name}.sqlite`))) noDatabase(name, directory);
		readers.set(name, opened.use(new SqliteTables(directory, service, 'read')));
	}
	const connections = [...readers.values()].map(({ connection }) => connection);
	await beginAtOneMoment(connections, {
		signal,
		accepts: isOneMoment && (() => isOneMoment(entriesOf(readers))),
	});
	return { readers, stored, lockedMs: 0, warnings };
}

/** Returns the first member that has caught up with a majority. */
function currentMember(ports: readonly OperationsPort[]): Promise<Origin> {
	return Promise.any(ports.map(whenCurrent)).catch(({ errors }: AggregateError) =>
		Promise.reject(errors[0]),
	);
}

async function whenCurrent(port: OperationsPort): Promise<Origin> {
	const client = adminClient(ReplicationAdmin, connectToPorts([port]));
	const ask = async (entries: Entries) => {
		const [position] = (await client.position({ entries })).items;
		if (position === undefined) throw new Error(`The member in ${port.data} reports no position.`);
		return position;
	};
	const { entries: least } = await ask({});
	return {
		directory: port.data,
		async isOneMoment(entries) {
			if (Object.entries(entries).some(([name, entry]) => entry < (least[name] ?? 0)))
				fail(
					`${port.data} is an older copy of the directory of a running member. Back that member up.`,
				);
			return (await ask(entries)).isOneMoment;
		},
	};
}

function entriesOf(readers: ReadonlyMap<string, SqliteTables>): Entries {
	const entryOf = ({ connection }: SqliteTables) =>
		Number(connection.prepare('select entry from flotilla_applied').get()?.entry);
	return Object.fromEntries([...readers].map(([name, reader]) => [name, entryOf(reader)]));
}
