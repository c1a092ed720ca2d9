import type { LoggedType } from '../../../contract/compile-events.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import type { ErrorCode } from '../../../errors/error-table.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { upcastEvent } from '../model/stored-data.ts';
import {
	findNewerEvents,
	newestUnversioned,
	patternOf,
	type Recorded,
	readRecorded,
	recordVersion,
} from '../store/schema-versions.ts';

/**
 * Compares the schema versions of a service's events with those of earlier starts, and records them. Searches the log
 * only at the first start with an event, and while an upcaster is missing.
 *
 * @throws {FlotillaError} `code`, if the log has unversioned events that are ambiguous, or if an aggregate in an embedded
 *   database has newer events. Other newer events cause a warning: their readers wait, and a rollback must be possible.
 */
export async function checkSchemaVersions(
	types: readonly LoggedType[],
	{
		database,
		telemetry,
		code,
	}: { readonly database: Database; readonly telemetry: Telemetry; readonly code: ErrorCode },
): Promise<void> {
	if (types.length === 0) return;
	const changed = await database.snapshot(async (session) => {
		const recorded = await readRecorded(session);
		for (const type of types) {
			const ambiguous = recorded.has(patternOf(type))
				? undefined
				: await findAmbiguous(session, type);
			if (ambiguous !== undefined) throw new FlotillaError(code, ambiguous);
			const newer = await findNewer(session, type, recorded);
			if (newer === undefined) continue;
			if (newer.isInStream && database.kind === 'embedded')
				throw new FlotillaError(code, newer.reason);
			telemetry.log('warn', newer.reason, { service: database.name });
		}
		return types.filter((type) => schemaVersionOf(type) > (recorded.get(patternOf(type)) ?? 0));
	});
	if (changed.length === 0) return;
	await database.transaction(
		(session) => Promise.all(changed.map((type) => recordVersion(session, type))),
		'read-committed',
	);
}

/** Checks the newest unversioned events, so that an ambiguity stops the deployment instead of a later read. */
async function findAmbiguous(session: SqlSession, type: LoggedType): Promise<string | undefined> {
	if (type.upcasters.length === 0 || type.unversioned !== undefined) return undefined;
	for (const event of await newestUnversioned(session, type)) {
		const result = upcastEvent(type, event);
		if ('problem' in result && result.cause === 'ambiguous')
			return `The event ${event.event} ${event.id} ${result.problem}.`;
	}
	return undefined;
}

/** Finds an event that was stored with an upcaster that the type lacks, under any major version of its contract. */
async function findNewer(
	session: SqlSession,
	type: LoggedType,
	recorded: Recorded,
): Promise<{ readonly reason: string; readonly isInStream: boolean } | undefined> {
	const version = schemaVersionOf(type);
	if ((recorded.get(patternOf(type)) ?? 0) <= version) return undefined;
	const newer = await findNewerEvents(session, type);
	if (newer === undefined) return undefined;
	const reason = `The log has events ${type.address} of schema version ${newer.version}, but this code reads only up to version ${version}. Deploy the code with the missing upcaster.`;
	return { reason, isInStream: newer.isInStream };
}
