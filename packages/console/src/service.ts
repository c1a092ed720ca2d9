import { MeshAdmin } from '@flotilla/mesh/admin';
import { type QueryName, queries, type Store } from '@flotilla/opentelemetry/queries';
import { isFlotillaError, type Principal, type Service, service } from 'flotilla';
import {
	type AdminCallOptions,
	type AdminConnection,
	type AdminEndpoint,
	type AdminPage,
	adminClient,
	describeFailure,
	JobsAdmin,
	SagasAdmin,
	WorkAdmin,
} from 'flotilla/admin';
import type { AuditLog } from './audit-log.ts';
import type { BulkActions } from './bulk-actions.ts';
import { type AuditEntry, Console } from './contract.ts';
import type { Faults } from './faults.ts';
import { readFleet } from './fleet.ts';
import { limits } from './limits.ts';
import { connectTo, type LocalProcess } from './processes.ts';
import { Lists, nowhere, readWork, search, withShard } from './work.ts';
import { readItem, readSaga } from './work-item.ts';

interface ConsoleParts {
	readonly store: Store;
	readonly processes: () => Promise<readonly LocalProcess[]>;
	readonly remote: AdminEndpoint | undefined;
	readonly audit: AuditLog;
	readonly bulk: BulkActions;
	/** `undefined` if no supervisor would bring a process back. */
	readonly faults: Faults | undefined;
}

interface CommandCall {
	readonly commandId: string;
	readonly principal: Principal | undefined;
	readonly errors: Readonly<Record<'rejected' | 'unknown', (entry: AuditEntry) => Error>>;
}

interface Decision {
	readonly action: string;
	readonly target: string;
	/** Returns the reason if it has changed nothing. */
	readonly apply: () => Promise<string | undefined>;
}

const NO_FAULTS = 'Only the processes of `flotilla up` can be broken.';

/** Implements the API as a service like any other. */
export function consoleService(parts: ConsoleParts): Service {
	const { store, processes, remote, audit, bulk, faults } = parts;
	const decide = (call: CommandCall, decision: Decision) => audited(audit, call, decision);
	const connect = async () => connectTo(await processes(), remote) ?? nowhere;
	const inService =
		(place: Pick<AdminCallOptions, 'service' | 'shard'>, command: Command) => async () =>
			outcomeOf(command(await connect(), { ...place, timeoutMs: limits.changeMs }));
	return service(Console, { migrations: [] }, () => ({
		queries: {
			...queriesOf(store),
			trace: async (input) => ({ trace: await store.trace(input) }),
			session: (_, { principal }) => ({
				subject: nameOf(principal),
				role: isOperator(principal) ? 'operator' : 'viewer',
			}),
			fleet: async () => readFleet(await connect()),
			work: async () => readWork(await connect()),
			sagas: async ({ service, cursor, ...filter }, { errors }) => {
				const { list } = adminClient(SagasAdmin, await connect());
				return search((page) => list(filter, page), { service, cursor }, errors);
			},
			jobs: async ({ service, cursor, ...filter }, { errors }) => {
				const { list } = adminClient(JobsAdmin, await connect());
				return search((page) => list(filter, page), { service, cursor }, errors);
			},
			bulk: async () => ({ rows: bulk.list() }),
			item: async (place, { principal }) => readItem(await connect(), place, isOperator(principal)),
			saga: async (wanted, { principal }) => ({
				saga: await readSaga(await connect(), wanted, isOperator(principal)),
			}),
			mesh: async () => {
				const [lists, client] = [new Lists(), adminClient(MeshAdmin, await connect())];
				const [mesh = null] = await lists.all('the control plane', (page) =>
					client.status({}, page),
				);
				return { mesh, unreachable: [...lists.unreachable] };
			},
			faults: async () => ({
				rows: (faults ? await processes() : []).map(({ name, processId }) => ({
					process: name,
					processId,
					fault: faults?.of(name),
				})),
			}),
			audit: async ({ cursor }) => audit.list(cursor),
		},
		commands: {
			decideWork: ({ service, shard, kind, id, action }, call) =>
				decide(call, {
					action,
					target: `${kind} ${id} of ${withShard(service, shard)}`,
					apply: inService({ service, shard }, (app, options) =>
						adminClient(WorkAdmin, app)[action]({ kind, id }, options),
					),
				}),
			decideJob: ({ service, shard, id, action }, call) =>
				decide(call, {
					action,
					target: `job ${id} of ${withShard(service, shard)}`,
					apply: inService({ service, shard }, (app, options) =>
						adminClient(JobsAdmin, app)[action]({ id }, options),
					),
				}),
			decideSaga: ({ service, id, action }, call) =>
				decide(call, {
					action,
					target: `saga ${id} of ${service}`,
					apply: inService({ service }, (app, options) =>
						adminClient(SagasAdmin, app)[action]({ id }, options),
					),
				}),
			prepareBulk: async (proposal, { commandId, errors }) => {
				if (bulk.prepare(commandId, proposal, await connect())) return { id: commandId };
				throw errors.busy({ reason: 'Too many bulk actions are busy. Wait for one, or stop one.' });
			},
			startBulk: ({ id, perSecond, all }, call) =>
				decide(call, {
					...bulk.describe(id),
					apply: async () => bulk.start(id, { perSecond, all, subject: nameOf(call.principal) }),
				}),
			stopBulk: ({ id }, call) =>
				decide(call, { ...bulk.describe(id), action: 'stop', apply: () => bulk.stop(id) }),
			beginFault: ({ process, kind, forSeconds }, call) =>
				decide(call, {
					action: kind === 'kill' ? kind : `${kind} for ${forSeconds} s`,
					target: process,
					apply: async () => {
						if (faults === undefined) return NO_FAULTS;
						const found = (await processes()).find(({ name }) => name === process);
						if (found === undefined) return `No process '${process}' runs on this machine.`;
						return faults.begin(found, kind, forSeconds * 1_000);
					},
				}),
			endFault: ({ process }, call) =>
				decide(call, {
					action: 'end fault',
					target: process,
					apply: async () => faults?.end(process) ?? NO_FAULTS,
				}),
		},
	}));
}

/** The queries that are passed to the store unchanged. */
function queriesOf(store: Store): Omit<Store, 'mark'> {
	const names = (Object.keys(queries) as QueryName[]).filter(
		(name) => name in Console.definition.queries,
	);
	return Object.fromEntries(
		names.map((name) => [name, (input: never) => store[name](input)]),
	) as never;
}

type Command = (app: AdminConnection, options: AdminCallOptions) => Promise<AdminPage<unknown>>;

/** Returns the reason if a command has changed nothing. Rejects if that is unknown. */
async function outcomeOf(command: Promise<AdminPage<unknown>>): Promise<string | undefined> {
	try {
		const { items, isComplete, failures } = await command;
		if (items.length > 0) return undefined;
		if (isComplete) return 'It is gone, or waits for no such decision.';
		const reason = failures.map(describeFailure).join(' ');
		if (failures.every(({ effect }) => effect === 'none')) return reason;
		throw new Error(reason);
	} catch (error) {
		if (isFlotillaError(error) && error.effect === 'none') return error.message;
		throw error;
	}
}

async function audited(
	audit: AuditLog,
	{ commandId, principal, errors }: CommandCall,
	{ action, target, apply }: Decision,
): Promise<AuditEntry> {
	const entry = await audit.record(
		{ commandId, subject: nameOf(principal), action, target },
		apply,
	);
	if (entry.outcome !== 'done') throw errors[entry.outcome](entry);
	return entry;
}

function isOperator(principal: Principal | undefined): boolean {
	return principal?.scopes.includes('operator') === true;
}

function nameOf(principal: Principal | undefined): string {
	const { subject = '', tenant } = principal ?? {};
	return tenant === undefined ? subject : `${subject} (tenant ${tenant})`;
}
