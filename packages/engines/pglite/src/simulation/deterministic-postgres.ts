import { PGlite } from '@electric-sql/pglite';
import {
	applying,
	isStale,
	migrationSettingsOf,
	PLATFORM_SCHEMA,
	platformSchemaOf,
	postgresError,
	resultOf,
	type StatementResponse,
	StatementTexts,
	searchPathFor,
	settingsOf,
	UNLIMITED,
	unprepared,
} from '@flotilla/postgres/protocol';
import type { DatabaseDeclaration, SqlResult, SqlStatement } from 'flotilla/engine';
import { DatabaseError } from 'pg-protocol';
import { loadExtensions } from '../extensions.ts';
import { LockWaits, PREPARING_PARAMETERS } from '../lock-waits.ts';
import { type Backend, takeBackend } from './backend.ts';
import { clusterInMemory } from './cluster-in-memory.ts';
import { findGenerators } from './generators.ts';
import { Sandbox } from './sandbox.ts';
import { copyOnWrite, Snapshots } from './snapshot.ts';
import { SynchronousSession } from './synchronous-session.ts';
import { type Template, TemplateDraft } from './template.ts';

const START_SETTINGS = {
	// Each reset copies the shared memory, whose size follows from these.
	shared_buffers: '4MB',
	max_connections: 10,
};

/** Libraries of the server that statements often need: PL/pgSQL and full-text search. See `Sandbox.newLibraries`. */
const LOAD_LIBRARIES = `load 'plpgsql'; load 'dict_snowball'`;

/** The result of a statement. */
export interface Outcome {
	readonly result: SqlResult;
	/** The command tag and the rows, as the server has printed them. */
	readonly text: string;
}

/** A service, and the settings of its sessions. */
interface Served {
	readonly name: string;
	/** As a statement. */
	readonly settings: string;
	readonly migrationSettings: ReturnType<typeof migrationSettingsOf>;
}

/**
 * PostgreSQL with one synchronous session, whose results depend only on the calls since its last reset. Values and
 * errors are those of `@flotilla/postgres`. After a crash of PGlite, every request throws a plain `Error` until the reset.
 */
export class DeterministicPostgres {
	/** The time of the following statements, in milliseconds since 1970. */
	nowMs = 0;
	readonly #backend: Backend;
	readonly #sandbox: Sandbox;
	readonly #lockWaits: LockWaits;
	readonly #seedGenerators: () => void;
	#restore: () => void;
	#session: SynchronousSession;
	#texts = new StatementTexts();
	#services: ReadonlyMap<string, Served> = new Map();
	#served: Served = { name: '', settings: '', migrationSettings: {} };
	/** Whether it has returned to an earlier state, in which the session may have the settings of another service. */
	#isRewound = false;
	#crash: Error | undefined;
	/** Only the last one, because it is as large as the server. */
	#template: Template | undefined;
	#draft: TemplateDraft | undefined;
	/** Those of `saveState` since the last reset. */
	#states: Snapshots | undefined;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: PGlite lacks one of the extensions. */
	static async start(extensions: readonly string[]): Promise<DeterministicPostgres> {
		const sandbox = new Sandbox();
		const lockWaits = new LockWaits();
		const settings = Object.entries(START_SETTINGS).flatMap((pair) => ['-c', pair.join('=')]);
		await PGlite.create({
			extensions: {
				sandbox: sandbox.extension,
				lockWaits: lockWaits.extension,
				clusterInMemory,
				...(await loadExtensions(extensions)),
			},
			startParams: [...PGlite.defaultStartParams, ...settings, ...PREPARING_PARAMETERS],
		});
		return new DeterministicPostgres(sandbox, lockWaits);
	}

	private constructor(sandbox: Sandbox, lockWaits: LockWaits) {
		this.#backend = takeBackend(sandbox.runtime);
		this.#sandbox = sandbox;
		this.#lockWaits = lockWaits;
		this.#session = this.#newSession();
		this.script(LOAD_LIBRARIES);
		this.#seedGenerators = findGenerators(sandbox, (sql, nowMs) => {
			this.nowMs = nowMs;
			this.script(sql);
		});
		sandbox.reset();
		copyOnWrite(sandbox.runtime);
		this.#restore = this.#save();
	}

	get isInTransaction(): boolean {
		return this.#session.isInTransaction;
	}

	/** Whether the last statement failed because it would have waited for a lock, which a prepared transaction holds. */
	get wasBlocked(): boolean {
		return this.#lockWaits.cancelled > 0;
	}

	/** Makes it the database of services, and enters the first. */
	serve(declarations: ReadonlyMap<string, DatabaseDeclaration>): void {
		const services = new Map<string, Served>();
		for (const [name, declaration] of declarations) {
			const schema = services.size === 0 ? PLATFORM_SCHEMA : platformSchemaOf(name);
			const schemas = { schema, searchPath: searchPathFor(declaration, schema) };
			const settings = settingsOf({
				url: 'postgres://',
				...schemas,
				statementTimeoutMs: 0,
				// The machine has its own timeouts, in virtual time.
				settings: UNLIMITED,
			});
			services.set(name, {
				name,
				settings: applying(settings, false),
				migrationSettings: migrationSettingsOf(schemas),
			});
			this.script(`create schema "${schema}"`);
		}
		this.#services = services;
		this.#served = services.values().next().value as Served;
		this.#session.user = this.#served.name;
		this.resetSession();
	}

	/** Gives the session the settings that a real connection of one of its services has. No transaction may be open. */
	enter(service: string): void {
		if (this.#services.size === 1 || (service === this.#served.name && !this.#isRewound)) return;
		this.#served = this.#services.get(service) as Served;
		this.#session.user = service;
		this.#isRewound = false;
		this.script(this.#served.settings);
	}

	/** Applies the settings of migrations, until the end of the transaction or until `resetSession`. */
	prepareMigration(scope: 'transaction' | 'session'): void {
		this.script(applying(this.#served.migrationSettings, scope === 'transaction'));
	}

	/** Undoes what a migration may have changed in the session, and drops the plans of the earlier tables. */
	resetSession(): void {
		this.script(`reset role; reset all; ${this.#served.settings}`);
		this.#session.forgetStatements();
	}

	/** Takes all randomness from a source from now on, and forgets earlier draws. */
	useRandom(uint32: () => number): void {
		this.#sandbox.uint32 = uint32;
		this.#seedGenerators();
	}

	/** Runs statements without parameters. Throws the errors of `Database`. */
	script(text: string): void {
		this.#request(text, () => this.#session.script(text));
	}

	/** Throws the errors of `Database`. */
	execute(statement: SqlStatement): Outcome {
		const converted = this.#texts.of(statement);
		const response = this.#request(converted.text, () =>
			this.#session.execute(converted, statement.values),
		);
		return { result: resultOf(response, statement), text: textOf(response) };
	}

	/** Runs a statement of a migration outside of a transaction. Throws the errors of `Database`. */
	run(text: string): SqlResult {
		return resultOf(this.#request(text, () => this.#session.execute(unprepared(text), [])));
	}

	/** Makes `reset` return to the present state. No transaction may be open. */
	keepState(): void {
		this.script('deallocate all');
		this.#restore = this.#save();
		this.#session = this.#newSession();
		this.#texts = new StatementTexts();
		this.#template = undefined;
	}

	/**
	 * Saves the present state, with its prepared statements. No transaction may be open.
	 *
	 * @returns A function that returns to it, any number of times until the next reset. It throws a `TypeError` if the
	 * server has linked a library in between.
	 */
	saveState(): () => void {
		this.#states ??= this.#newSnapshots();
		const { newLibraries } = this.#sandbox;
		const parts = [this.#save(this.#states), this.#session.save()];
		return () => {
			if (this.#sandbox.newLibraries !== newLibraries) {
				throw new TypeError(
					`A statement of '${this.#served.name}' has loaded a library of PostgreSQL, so PGlite cannot return to an earlier state.`,
				);
			}
			for (const restore of parts) restore();
			this.#crash = undefined;
		};
	}

	/** Returns to the state after the start, or after `keepState`. Returns `false` if it cannot, and must not be used again. */
	reset(): boolean {
		if (this.#sandbox.newLibraries > 0) return false;
		this.#restore();
		this.#crash = undefined;
		this.#sandbox.reset();
		this.#draft = undefined;
		this.#states = undefined;
		this.#session = this.#newSession();
		this.#texts = new StatementTexts();
		return true;
	}

	/**
	 * Resets the server, and runs all requests until `endTemplate` at one time. If they are the same as the last time, it
	 * skips them and copies their result, like `create database … template`. Clients see no difference.
	 *
	 * @param uint32 Must draw the same numbers each time.
	 * @returns `false` if the server cannot be reset. Nothing has changed then.
	 */
	beginTemplate(nowMs: number, uint32: () => number): boolean {
		if (!this.reset()) return false;
		this.useRandom(uint32);
		this.#draft = new TemplateDraft((request) => this.#send(request, nowMs), nowMs, this.#template);
		return true;
	}

	/** Gives the server the state after the requests since `beginTemplate`, and keeps it for the next time. */
	endTemplate(): void {
		const draft = this.#draft;
		if (draft === undefined) return;
		this.#draft = undefined;
		if (draft.match !== undefined) {
			draft.match.restore();
			return;
		}
		draft.catchUp();
		if (this.#sandbox.newLibraries > 0 || this.#crash !== undefined) return;
		this.#template = { nowMs: draft.nowMs, exchanges: draft.exchanges, restore: this.#save() };
	}

	#newSnapshots(): Snapshots {
		return new Snapshots(this.#sandbox.runtime, this.#sandbox.exports);
	}

	#save(snapshots = this.#newSnapshots()): () => void {
		const parts = [snapshots.take(), this.#sandbox.save(), this.#lockWaits.save()];
		return () => {
			for (const restore of parts) restore();
			this.#isRewound = true;
		};
	}

	#newSession(): SynchronousSession {
		return new SynchronousSession(
			(request) => this.#draft?.exchange(request) ?? this.#send(request, this.nowMs),
		);
	}

	#send(request: Uint8Array, nowMs: number): Buffer {
		this.#sandbox.beginRequest(nowMs);
		this.#lockWaits.beginRequest(nowMs);
		return this.#backend(request);
	}

	#request<R>(text: string, exchange: () => R): R {
		if (this.#crash !== undefined) throw this.#crash;
		this.#lockWaits.cancelled = 0;
		try {
			return exchange();
		} catch (cause) {
			if (!(cause instanceof DatabaseError)) {
				this.#crash = crashOf(text, cause);
				throw this.#crash;
			}
			const error = postgresError(this.#served.name, cause);
			if (isStale(error)) this.#session.forgetStatements();
			throw error;
		}
	}
}

function textOf({ tag, rows }: StatementResponse): string {
	return `${tag} ${JSON.stringify(rows)}`;
}

function crashOf(text: string, cause: unknown): Error {
	const { message } = cause as Partial<Error>;
	return new Error(
		`PGlite crashed (${message}) in: ${text.trim().slice(0, 200)}. Check that for an endless recursion. Otherwise it needs a real server.`,
		{ cause },
	);
}
