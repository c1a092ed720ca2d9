import type { EmbeddedDatabases } from '../../database/sqlite/sqlite-database.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database, OpenDatabaseOptions } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import { addressesServed } from '../../service/app.ts';
import type { GroupMember, GroupMemberParts } from '../../service/database-group.ts';
import type { FeatureFactory } from '../../service/feature.ts';
import type { TransportOptions } from '../../transport/discovery/peers.ts';
import { isLoopback } from '../../transport/trust.ts';
import type { GroupAccess } from '../consensus/administration.ts';
import { parseAddress } from '../consensus/member-list.ts';
import { MemberNetwork } from '../consensus/member-network.ts';
import { Group } from './group.ts';
import { measureGroup } from './group-metrics.ts';
import type { MemberOptions } from './options.ts';
import { ReplicatedDatabase } from './replicated-database.ts';
import { Roster } from './roster.ts';

/** Completes the transport of a member. It listens where the others reach it, on a free port unless one is given. */
export function transportOfMember(
	{ member, members }: MemberOptions,
	transport: TransportOptions = {},
): TransportOptions {
	const own = { host: parseAddress(members[member] as string).host, port: 0 };
	const { listen = own } = transport;
	return {
		instance: member,
		...transport,
		listen: isLoopback(listen) ? { ...listen, host: own.host } : listen,
	};
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function sqliteFilesOf({ databases }: Host): EmbeddedDatabases {
	if ('openFile' in databases) return databases as EmbeddedDatabases;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', 'This host has no SQLite files to replicate.');
}

/** See `GroupMember`. */
export class Member implements GroupMember {
	readonly roster: Roster;
	readonly #options: MemberOptions;
	readonly #parts: GroupMemberParts;
	readonly #group: Group;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE` */
	static async listen(options: MemberOptions, parts: GroupMemberParts): Promise<Member> {
		const { host, transport, directory, rerunShare, limits } = parts;
		const files = sqliteFilesOf(host);
		const network = await MemberNetwork.open({
			...transport,
			...options,
			host,
			telemetry: parts.telemetry,
			listenHost: transport.listen?.host,
		});
		const group = new Group(network, (name) =>
			files.openFile(name, { directory, rerunShare, limits }),
		);
		return new Member(options, parts, group);
	}

	private constructor(options: MemberOptions, parts: GroupMemberParts, group: Group) {
		this.#options = options;
		this.#parts = parts;
		this.#group = group;
		this.roster = new Roster(group);
	}

	/** Also rejects with `FLOTILLA_DATA_MISMATCH`, if the database has entries of a log that is gone. */
	async open(name: string, options?: OpenDatabaseOptions): Promise<Database> {
		const store = await this.#group.stores.open(name);
		if (store.index > 0 && !(await this.#parts.host.disk.list(this.#logDirectory))?.length) {
			const message = `Database ${name} has entry ${store.index} of a log that is missing from ${this.#logDirectory}.`;
			throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
		}
		return new ReplicatedDatabase(this.#group, store, options?.declaration?.groupCommit);
	}

	/** Waits until this member has caught up with a majority. Throws like `startReplica`. */
	join(): Promise<void> {
		return this.#group.join(this.#logDirectory, this.#options);
	}

	/** Lists the process in the roster while it takes calls, and describes the group to operators. */
	readonly feature: FeatureFactory = ({ peers, services, telemetry: { metrics } }) => {
		const { member, protocol } = this.#options;
		const { zone, release, weight } = this.#parts.transport;
		const traits = {
			...(zone && { zone }),
			...(release && { release }),
			...(weight && { weight }),
		};
		this.#group.wait.isStarting = true;
		metrics.observe(() => measureGroup(metrics, this.#group.status, this.roster));
		return {
			admin: async () => {
				const { administerReplication } = await import('./administration.ts');
				return administerReplication({
					member,
					protocol,
					group: this.#group,
					roster: this.roster,
					access: () => this.#access(),
				});
			},
			ready: async () => {
				this.#group.wait.isStarting = false;
				const port = peers.address?.port;
				if (port) this.roster.enter({ ...traits, port, serves: addressesServed(services) });
			},
			drain: async () => {
				this.#group.wait.isStarting = false;
				this.roster.leave();
			},
		};
	};

	/** Close the databases first. */
	close(): Promise<void> {
		return this.#group.close();
	}

	#access(): GroupAccess {
		const {
			host,
			transport: { token, tls, mesh },
		} = this.#parts;
		const current = this.#group.status?.members.map(
			({ name, address }) => [name, address] as const,
		);
		return {
			host,
			token,
			tls,
			mesh,
			members: current?.length ? Object.fromEntries(current) : this.#options.members,
		};
	}

	get #logDirectory(): string {
		return `${this.#parts.directory}/log`;
	}
}
