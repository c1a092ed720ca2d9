import type { Contract } from '../../contract/contract.ts';
import { taskLease } from '../../database/leases/lease.ts';
import { list, sql } from '../../database/statements/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { defaultLimits } from '../../limits.ts';
import { cloudEventType, fromCloudEvent } from './cloud-event.ts';
import type { ExternalEvent, Inbound } from './definition.ts';
import { evaluate, unlessFailed } from './evaluate.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import { connectorLimits } from './limits.ts';
import { Outage } from './outage.ts';

export interface EventIntakeParts extends Omit<InboxParts, 'inbound'> {
	readonly contract: Contract;
	/** The name of this instance. */
	readonly instance: string;
	readonly hasOutbox: boolean;
}

const TOPIC = 'outbox';
const POLL_MS = 200;
const RETRY_MS = 1_000;

/** Emits the events of an external service: those that its server sends, and the rows of its outbox table. */
export class EventIntake {
	readonly inbox: Inbox;
	readonly #relay: BackgroundTask | undefined;

	constructor(parts: EventIntakeParts) {
		const { contract, unit, host, telemetry, instance } = parts;
		this.inbox = new Inbox({ ...parts, inbound: inboundOf(contract) });
		if (!parts.hasOutbox) return;
		const outage = new Outage(contract.name, telemetry);
		this.#relay = new BackgroundTask({
			clock: host.clock,
			lease: taskLease('outbox', { database: unit.database, host, instance, limits: unit.limits }),
			intervalMs: POLL_MS,
			retryDelayMs: RETRY_MS,
			run: () => this.#relayBatch().then(() => outage.ended()),
			onError: (error) => outage.failed(error),
			onInactive: () => outage.ended(),
		});
	}

	start(): void {
		this.#relay?.start();
	}

	async close(): Promise<void> {
		await this.#relay?.close();
	}

	/**
	 * Emits a CloudEvent, unless one with its source and id was emitted before.
	 *
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: it does not match the contract.
	 */
	emit(message: Pick<BrokerMessage, 'headers' | 'body'>): Promise<void> {
		return this.inbox.accept({ ...message, topic: TOPIC, cursor: '' });
	}

	/** It keeps no cursor, because a row with a lower position may commit later. */
	async #relayBatch(): Promise<void> {
		const batch = await outboxMessages(this.inbox.database);
		if (batch.length === 0) return;
		await this.inbox.takeClaimed(batch, async (t, messages) => {
			const positions = list(messages.map(({ cursor }) => Number.parseInt(cursor, 10)));
			const { changes } = await t.run`delete from outbox where position in (${positions})`;
			if (changes === messages.length) return;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'Another instance relays the outbox too.');
		});
		this.#relay?.wake();
	}
}

/** The oldest rows of an outbox, up to one batch. */
export async function outboxMessages(
	database: Pick<Database, 'snapshot'>,
): Promise<readonly BrokerMessage[]> {
	const { rows } = await database.snapshot((session) =>
		session.query(sql`
			select position, id::text as id, type, data::text as data, tenant, traceparent, schema_version
			from outbox order by position limit ${connectorLimits.batchSize}`),
	);
	return rows.map(messageOf);
}

/** Throws as `EventIntake.emit` does, without emitting anything. */
export function checkEvent(contract: Contract, message: Parameters<EventIntake['emit']>[0]): void {
	const whole = { ...message, topic: TOPIC, cursor: '' };
	unlessFailed(evaluate(inboundOf(contract), whole, defaultLimits));
}

/** The server is a part of the app, so it may act for any tenant. An unknown type is its mistake, and must not be skipped. */
function inboundOf({ events }: Contract): Inbound {
	const types = new Map(events.values().map((type) => [cloudEventType(type.address), type]));
	const decode = (message: BrokerMessage) => {
		const event = fromCloudEvent(message);
		if (types.has(event.type)) return withTenant(event, message.headers['flotilla-tenant']);
		throw new Error(`Its type '${event.type}' is none of: ${[...types.keys()].join(', ')}.`);
	};
	return { topic: TOPIC, types, tenants: 'all', decode };
}

/** A server passes on the header that it got, as it does for its calls. */
function withTenant(event: ExternalEvent, header: string | undefined): ExternalEvent {
	if (header === undefined) return event;
	const tenant = decodeURIComponent(header);
	if ((event.tenant ?? tenant) === tenant) return { ...event, tenant };
	throw new Error("Its 'flotillatenant' and the header Flotilla-Tenant name different tenants.");
}

/** A row as a CloudEvent in binary mode. */
function messageOf(row: SqlRow): BrokerMessage {
	const attributes = Object.entries({
		specversion: '1.0',
		source: TOPIC,
		id: row.id,
		type: row.type,
		traceparent: row.traceparent,
		flotillatenant: row.tenant,
		flotillaschema: row.schema_version,
	}).filter(([, value]) => value !== null);
	return {
		cursor: `${row.position}-${row.id}`,
		topic: TOPIC,
		headers: Object.fromEntries(
			attributes.map(([name, value]) => [`ce-${name}`, encodeURIComponent(String(value))]),
		),
		body: new TextEncoder().encode(String(row.data)),
	};
}
