import type {
	ByteRange,
	FileServer,
	Grant,
	ObjectAddress,
	PartRequest,
	WrittenPart,
} from '../../call/files/file-server.ts';
import { fileTransferLimits } from '../../call/files/limits.ts';
import { hex } from '../../context/hex.ts';
import { singleStatement } from '../../database/session/single-statement.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import { stringOf } from '../../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Host } from '../../host/host.ts';
import type { ObjectStore } from '../../host/object-store.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { dueIn, fileGone, fileOf } from './file-rows.ts';
import { bucketLimits } from './limits.ts';
import { UrlTokens } from './url-tokens.ts';

export interface ServiceBucketParts {
	readonly app: string;
	readonly service: string;
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** Valid after the start. */
	readonly store: () => ObjectStore;
}

/** The objects of one service. Its table lists each of them, so a sweep finds all that no transaction has kept. */
export class ServiceBucket implements FileServer {
	readonly service: string;
	readonly tokens: UrlTokens;
	readonly #parts: ServiceBucketParts;
	readonly #sweeper: BackgroundTask;

	constructor(parts: ServiceBucketParts) {
		const { service, host, telemetry, unit } = parts;
		this.service = service;
		this.#parts = parts;
		this.tokens = new UrlTokens(unit.database, host);
		// Each instance sweeps: removing an object twice does no harm.
		this.#sweeper = new BackgroundTask({
			clock: host.clock,
			intervalMs: bucketLimits.sweepIntervalMs,
			run: () => this.#sweep(),
			onError: (error) =>
				telemetry.log('warn', 'expired files could not be removed', {
					service,
					error: stringOf(error),
				}),
		});
	}

	start(): void {
		this.#sweeper.start();
	}

	/** A sweep may wait for the store, which must not delay the shutdown. */
	stop(): void {
		this.#sweeper.stop();
	}

	/** A digest stands for the tenant, whose name may have any character. */
	pathOf({ tenant, id }: ObjectAddress): string {
		if (!/^[\da-f]{32}$/.test(id)) throw fileGone('The value is no file of a bucket.');
		const { app, service, host } = this.#parts;
		const directory = tenant === '' ? 'no-tenant' : hex(host.crypto.digest(tenant)).slice(0, 32);
		return `${app}/${service}/${directory}/${id}`;
	}

	write(request: PartRequest, bytes: Uint8Array): Promise<WrittenPart> {
		return this.apart(async () => {
			const { tenant, after, offset, last } = request;
			const id = after?.id ?? hex(this.#parts.host.crypto.randomBytes(16));
			const path = this.pathOf({ tenant, id });
			if (after === undefined) await this.#begin(id, request);
			else if (!(await this.#renew({ tenant, id })))
				throw fileGone('The upload has expired, or was replaced.');
			const part = { bytes, offset, isLast: last !== undefined, progress: after?.progress ?? '' };
			const progress = await this.#parts.store().write(path, part);
			if (last !== undefined) await this.#complete({ tenant, id }, last, offset + bytes.length);
			return { id, progress };
		});
	}

	read(request: ObjectAddress & ByteRange): Promise<readonly Uint8Array[]> {
		return this.apart(async () => {
			const { offset, length } = request;
			if (!(offset >= 0 && length >= 1 && length <= fileTransferLimits.fastReadBytes))
				throw new TypeError(`A bucket cannot read ${length} bytes at ${offset}.`);
			const chunks = await this.#parts.store().read(this.pathOf(request), offset, length);
			if (chunks?.reduce((sum, chunk) => sum + chunk.length, 0) === length) return chunks;
			throw fileGone(`The bucket of '${this.service}' does not have the bytes of the file.`);
		});
	}

	discard({ tenant, id }: ObjectAddress): Promise<void> {
		return this.apart(async () => {
			await this.#change(sql`
				update flotilla_files set state = 'deleted', due_ms = 0
				where id = ${id} and tenant = ${tenant} and state in ('writing', 'uploaded')`);
			this.#sweeper.wake();
		});
	}

	grantOf({ token }: { readonly token: string }): Promise<Grant> {
		return this.apart(async () => {
			const claims = await this.tokens.verify(token);
			if (claims.method === 'PUT') return claims;
			const { tenant, id, name, type, inline } = claims;
			const [row] = await this.#rows(sql`
				select size_bytes, checksum from flotilla_files
				where id = ${id} and tenant = ${tenant} and state in ('uploaded', 'kept')`);
			if (row === undefined) throw fileGone('The file has been deleted.');
			const stored = {
				id,
				name,
				type,
				sizeBytes: Number(row.size_bytes),
				checksum: String(row.checksum),
			};
			return { method: 'GET', tenant, inline, file: fileOf(this.service, stored) };
		});
	}

	/** Runs work outside of the calling command. Whatever becomes of it, that command has had no effect. */
	async apart<T>(work: () => Promise<T>): Promise<T> {
		const { host, telemetry, service } = this.#parts;
		try {
			return await host.clock.detach(work);
		} catch (cause) {
			if (!isFlotillaError(cause)) throw cause;
			if (cause.code === 'FLOTILLA_FILE_GONE' || cause.code === 'FLOTILLA_SIGNED_URL_INVALID')
				throw cause;
			// The reason names servers and paths, which callers must not see.
			telemetry.log('warn', 'a bucket is unavailable', { service, error: stringOf(cause) });
			throw new FlotillaError(
				'FLOTILLA_UNAVAILABLE',
				`The bucket of '${service}' is unavailable.`,
				{ cause },
			);
		}
	}

	async #begin(id: string, { tenant, ticket }: PartRequest): Promise<void> {
		const { database } = this.#parts.unit;
		const dueMs = dueIn(this.#parts.host, bucketLimits.stalledUploadMs);
		const insert = sql`
			insert into flotilla_files (id, tenant, state, due_ms, ticket)
			values (${id}, ${tenant}, 'writing', ${dueMs}, ${ticket ?? null})`;
		if (ticket === undefined) return void (await this.#change(insert));
		// A signed URL holds one file at a time, however often it is used.
		const replaced = await database.transaction(async (session) => {
			const kept = await session.query(
				sql`select 1 as found from flotilla_files where ticket = ${ticket} and state = 'kept'`,
			);
			if (kept.rows.length > 0)
				throw new FlotillaError('FLOTILLA_SIGNED_URL_INVALID', 'The URL has been used already.');
			const { changes } = await session.query(sql`
				update flotilla_files set state = 'deleted', due_ms = 0 where ticket = ${ticket} and state in ('writing', 'uploaded')`);
			await session.query(insert);
			return changes;
		});
		if (replaced > 0) this.#sweeper.wake();
	}

	/** An upload is complete already if its last part is retried. */
	#renew({ tenant, id }: ObjectAddress): Promise<boolean> {
		const dueMs = dueIn(this.#parts.host, bucketLimits.stalledUploadMs);
		return this.#change(sql`
			update flotilla_files set due_ms = ${dueMs}
			where id = ${id} and tenant = ${tenant} and state in ('writing', 'uploaded')`).then(
			(isAlive) => isAlive || this.#bury({ tenant, id }),
		);
	}

	async #complete(
		address: ObjectAddress,
		last: NonNullable<PartRequest['last']>,
		sizeBytes: number,
	): Promise<void> {
		const dueMs = dueIn(this.#parts.host, bucketLimits.unkeptUploadMs);
		const isAlive = await this.#change(sql`
			update flotilla_files
			set state = 'uploaded', due_ms = ${dueMs}, name = ${last.name}, type = ${last.type},
				size_bytes = ${sizeBytes}, checksum = ${last.checksum}
			where id = ${address.id} and tenant = ${address.tenant} and state in ('writing', 'uploaded')`);
		if (isAlive || (await this.#bury(address))) return;
		throw fileGone('The upload has expired, or was replaced.');
	}

	/** A sweep may have passed an upload while one of its parts was being written, so that part needs a row again. */
	async #bury({ tenant, id }: ObjectAddress): Promise<false> {
		const dueMs = dueIn(this.#parts.host, bucketLimits.deletedFileMs);
		await this.#change(sql`
			insert into flotilla_files (id, tenant, state, due_ms) values (${id}, ${tenant}, 'deleted', ${dueMs})
			on conflict (id) do update set due_ms = excluded.due_ms where flotilla_files.state = 'deleted'`);
		return false;
	}

	async #sweep(): Promise<void> {
		const { unit, store } = this.#parts;
		const nowMs = unit.expiry.nowMs();
		const rows = await this.#rows(sql`
			select id, tenant from flotilla_files where due_ms <= ${nowMs}
			order by due_ms, id limit ${bucketLimits.sweepBatchSize}`);
		for (const row of rows) {
			const id = String(row.id);
			if (!this.#sweeper.isActive) return;
			// From this commit on, no transaction can keep it.
			if (
				!(await this.#change(
					sql`update flotilla_files set state = 'deleted' where id = ${id} and due_ms <= ${nowMs}`,
				))
			)
				continue;
			await store().remove(this.pathOf({ tenant: String(row.tenant), id }));
			await this.#change(sql`delete from flotilla_files where id = ${id} and due_ms <= ${nowMs}`);
		}
		if (rows.length === bucketLimits.sweepBatchSize) this.#sweeper.wake();
	}

	async #change(statement: Sql): Promise<boolean> {
		const { database } = this.#parts.unit;
		return (await database.transaction((session) => session.query(statement))).changes > 0;
	}

	async #rows(statement: Sql) {
		const { database } = this.#parts.unit;
		return (await singleStatement(database, 'snapshot', (session) => session.query(statement)))
			.rows;
	}
}
