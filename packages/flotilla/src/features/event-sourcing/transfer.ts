import { readOrigin, tenantOf } from '../../context/origin.ts';
import { isTenant } from '../../context/principal.ts';
import { givenId, tenantOfId } from '../../context/tenant-ids.ts';
import { isExactJson } from '../../contract/json-value.ts';
import { isSchemaVersion } from '../../contract/upcast.ts';
import type { TenantIds } from '../../database/migrations/tenant-ids.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlSession } from '../../host/database.ts';
import { formatLimits } from '../../host/format-limits.ts';
import { limitTable } from '../../limits.ts';
import { isObject } from '../../transport/fields.ts';
import type { StreamEvent } from '../events/model/event.ts';
import { decryptText, erasedSecret, personsOf } from '../events/model/personal-fields.ts';
import type { LogAccess, LogWriter } from '../events/runner/log-writer.ts';
import { ensureSecret, readSecrets } from '../events/store/secrets.ts';
import { type Model, readEvent } from './fold.ts';
import { eventHash } from './hash-chain.ts';
import { lockHead, moveHead, readAllStreams, readStream } from './streams.ts';

/** A line of an export: a row of the log as it is, so that its hash still matches. */
export interface ExportedEvent extends StreamEvent {
	/** The key of its person if keys were asked for, and always the mark of an erased one. */
	readonly secret?: string | undefined;
}

/** Reads the next page of an export. @param after A position. */
export async function exportEvents(
	{ session, crypto }: LogAccess,
	after: number,
	hasKeys: boolean,
): Promise<readonly (ExportedEvent & { readonly position: number })[]> {
	const events = (await readAllStreams(session, after)).map(({ event }) => event);
	const secrets = await readSecrets(session, personsOf(events));
	return events.map((event) => {
		const secret = event.person === undefined ? undefined : secrets.get(event.person);
		// After an import without keys, a person may have a key that is younger than some of their events.
		const fits = hasKeys && decryptText(crypto, secret, event.personal ?? '') !== undefined;
		return fits || secret === erasedSecret ? { ...event, secret } : event;
	});
}

interface ImportTarget {
	readonly service: string;
	readonly models: readonly Model[];
	readonly ids: TenantIds;
}

/**
 * Appends a line of an export at a new position. Returns false if its stream has it already.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`, and the errors of `readEvent`
 */
export async function importEvent(
	log: LogWriter,
	{ service, models, ids }: ImportTarget,
	line: string,
): Promise<boolean> {
	const { session, crypto } = log.access;
	const { secret, ...event } = parseLine(line);
	const { stream, version, hash } = event;
	const reject = (reason: string): never => {
		throw new FlotillaError('FLOTILLA_INPUT_INVALID', `Version ${version} of ${stream} ${reason}.`);
	};
	const model =
		models.find(({ name }) => stream.startsWith(`${name}/`)) ??
		reject('belongs to no aggregate of this service');
	if (!new RegExp(`^(${service}@\\d+|${model.name})/`).test(event.event))
		reject(`is the event ${event.event}, which is not of ${service}`);
	await importSecret(log.access, { ...event, secret }, reject);
	const head = await lockHead(session, stream);
	if (version <= head.version) {
		const [known] = await readStream(session, stream, { after: version - 1, until: version });
		return known?.hash !== hash && reject('is another event in this log');
	}
	if (version !== head.version + 1) reject(`cannot follow version ${head.version}`);
	if (eventHash(crypto, head.hash, event) !== hash) reject('does not match its hash');
	if (event.emittedAtMs < head.emittedAtMs) reject(`is older than version ${head.version}`);
	const { name, data } = readEvent(model, event);
	await log.append([event]);
	moveHead(session, event);
	const type = model.events.get(name);
	const tenant = model.allTenants ? undefined : tenantOf(event.context);
	if (tenant !== undefined) {
		await noteTenant(session, ids, { tenant, id: stream });
		if (event.person) await noteTenant(session, log.access.persons, { tenant, id: event.person });
	}
	if (type?.erases) await log.erase({ type, event, tenant }, data);
	return true;
}

/** An id of a tenant that is stored without it comes from an earlier release. */
async function noteTenant(
	session: SqlSession,
	ids: TenantIds,
	{ tenant, id }: { readonly tenant: string; readonly id: string },
): Promise<void> {
	if (tenantOfId(id) === undefined) await ids.addEarlier(session, tenant, id);
	else ids.fresh(tenant, givenId(id));
}

/** Stores the key of a line. An erased person stays erased, whatever an older export holds. */
async function importSecret(
	{ session, crypto }: LogAccess,
	{ person, personal = '', secret }: ExportedEvent,
	reject: (reason: string) => never,
): Promise<void> {
	if (person === undefined || secret === undefined) return;
	// No hash covers the key, and a wrong one could never be replaced.
	if (secret !== erasedSecret && decryptText(crypto, secret, personal) === undefined)
		reject('has a key that does not decrypt it');
	const own = await ensureSecret(session, person, secret);
	if (own === secret || own === erasedSecret) return;
	reject(
		secret === erasedSecret
			? `is about ${person}, who was erased there. Erase that person here first`
			: `is about ${person}, who has another key here`,
	);
}

/** Whether the readers of a log can handle an event, which nothing removes again. Throws on malformed JSON. */
function isUsable({ id, stream, orderingKey, emittedAtMs, data, context }: StreamEvent): boolean {
	const streamId = givenId(stream.slice(stream.indexOf('/') + 1));
	return (
		id !== '' &&
		streamId !== '' &&
		[stream, orderingKey].map(tenantOfId).every((one) => one === undefined || isTenant(one)) &&
		[id, streamId, givenId(orderingKey)].every(
			({ length }) => length <= formatLimits.orderingKeyLength,
		) &&
		new Date(emittedAtMs).getTime() >= 0 &&
		data.length <= limitTable.eventLength.max &&
		isObject(JSON.parse(data)) &&
		// Only its depth matters: a frame that is too deep ends its connection at each delivery.
		isExactJson(JSON.parse(context, (_, value) => (typeof value === 'string' ? '' : value))) &&
		readOrigin(context).trace !== undefined
	);
}

function parseLine(line: string): ExportedEvent {
	try {
		const fields = JSON.parse(line);
		const {
			stream,
			id,
			event,
			orderingKey,
			data,
			context,
			hash,
			person = '',
			personal = '',
			secret = erasedSecret,
		} = fields;
		const isValid =
			[stream, id, event, orderingKey, data, context, hash, person, personal].every(
				(one) => typeof one === 'string',
			) &&
			[fields.version, fields.emittedAtMs].every(Number.isSafeInteger) &&
			(fields.schemaVersion === undefined || isSchemaVersion(fields.schemaVersion)) &&
			(secret === erasedSecret || /^[\w-]{43}$/.test(secret));
		if (isValid && isUsable(fields)) return fields;
	} catch {
		// The message would quote the line, which may hold a key.
	}
	throw new FlotillaError(
		'FLOTILLA_INPUT_INVALID',
		'A line is not an event of `flotilla events export`.',
	);
}
