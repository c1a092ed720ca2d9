import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SavepointOperation, SqlSession, SqlStatement } from '../../host/database.ts';
import { type Branch, currentBranches, runNested } from './branch.ts';
import { issue } from './issue.ts';
import { reported } from './reported.ts';

/** Forgets what was collected since a savepoint, once the work in progress has settled. It may be called repeatedly. */
export type Rewind = () => Promise<void> | void;

/** Something that collects changes of a transaction in memory, such as its events. */
export interface SavepointParticipant {
	/** Called before a savepoint is created. Completes the work in progress, so that none of it falls behind the savepoint. */
	savepoint?(): Promise<Rewind> | Rewind;
}

/** The nested transactions of one run of a transaction, as a participant sees them. */
export interface Nesting {
	/** Whether the handler has issued a statement, or asked for a change. */
	readonly hasWork: boolean;
	/**
	 * Call it whenever the handler asks for a change, so that no rollback of another branch undoes that unnoticed.
	 *
	 * @throws {FlotillaError} `FLOTILLA_TX_CLOSED`: the caller belongs to a nested transaction that has failed.
	 */
	noteWork(): void;
}

/** Each level of nesting holds memory here and locks on the server. */
const DEPTH_MAX = 1_000;

const verbs = { create: 'savepoint', release: 'release', rollback: 'rollback to' } as const;

function statementOf(action: SavepointOperation['action'], depth: number): SqlStatement {
	return {
		strings: [`${verbs[action]} nested_${depth}`],
		values: [],
		savepoint: { action, depth },
	};
}

/** The work that the rollback of a savepoint would undo. */
interface Extent {
	/** `undefined` if the handler has created it outside any branch. All work then counts as its own. */
	readonly owner: Branch | undefined;
	hasForeignWork: boolean;
	/** Whether work had been lost before it. */
	readonly followsLoss: boolean;
}

interface Savepoint {
	readonly extent: Extent;
	/** `undefined` for a nested transaction, which must end before the outer one. */
	readonly name: string | undefined;
	readonly created: Promise<unknown>;
	readonly rewinds: readonly Rewind[];
}

/**
 * The savepoints of one run of a transaction. Only a rollback waits for the server. A rollback undoes everything since its
 * savepoint, so the transaction cannot commit if that includes the work of another branch.
 */
export class Savepoints {
	readonly #session: SqlSession;
	readonly #participants: readonly SavepointParticipant[];
	readonly #stack: Savepoint[] = [];
	readonly #owners = new WeakSet<Branch>();
	/** That of the savepoint which is being created. */
	#opening: Extent | undefined;
	#isBusy = false;
	#hasLostWork = false;

	constructor(session: SqlSession, participants: readonly SavepointParticipant[]) {
		this.#session = session;
		this.#participants = participants;
	}

	/** See `Writer.savepoint`. */
	run<T>(work: () => Promise<T> | T): Promise<T> {
		return runNested<void, T>(
			() => work(),
			(watched) => this.#transact(watched),
		);
	}

	noteWork(): void {
		for (let path = currentBranches(); path !== undefined; path = path.outer) {
			if (path.branch.hasFailed && this.#owners.has(path.branch)) throw afterFailure();
		}
		for (const { extent } of this.#stack) extent.hasForeignWork ||= !isCurrent(extent.owner);
		if (this.#opening && !isCurrent(this.#opening.owner)) this.#opening.hasForeignWork = true;
	}

	async #transact<T>(work: () => Promise<T>): Promise<T> {
		const own = await this.create(undefined);
		const checkInnermost = (): void => {
			if (this.#stack[this.#indexOf(undefined)] !== own) throw overlap();
		};
		let result: T;
		try {
			result = await work();
		} catch (error) {
			checkInnermost();
			await this.abort();
			throw error;
		}
		checkInnermost();
		this.release(undefined);
		return result;
	}

	/** Creates a savepoint, or begins a nested transaction. */
	create(name: string | undefined): Promise<Savepoint> {
		return this.#alone(async () => {
			if (this.#stack.length >= DEPTH_MAX) {
				throw rejection(`A transaction has ${DEPTH_MAX} savepoints. Release some.`);
			}
			this.noteWork();
			const owner = currentBranches()?.branch;
			if (owner !== undefined) this.#owners.add(owner);
			const extent = { owner, hasForeignWork: false, followsLoss: this.#hasLostWork };
			this.#opening = extent;
			const rewinds: Rewind[] = [];
			for (const participant of this.#participants) {
				if (participant.savepoint !== undefined) rewinds.push(await participant.savepoint());
			}
			const created = reported(this.#session.query(statementOf('create', this.#stack.length)));
			// A statement that cannot be issued, as after the end of the transaction, rejects at once.
			await Promise.race([created, undefined]);
			const savepoint = { name, rewinds, created, extent };
			this.#stack.push(savepoint);
			return savepoint;
		});
	}

	/** Keeps the changes since a savepoint, or commits the innermost nested transaction. */
	release(name: string | undefined): void {
		if (this.#isBusy) throw overlap();
		const depth = this.#indexOf(name);
		this.#checkOwn(depth);
		this.#stack.length = depth;
		issue(this.#session, statementOf('release', depth));
	}

	/** Returns to a savepoint, which stays. */
	rollBack(name: string | undefined): Promise<void> {
		return this.#alone(async () => {
			const depth = this.#indexOf(name);
			this.#checkOwn(depth);
			const { created, rewinds, extent } = this.#stack[depth] as Savepoint;
			this.#stack.length = depth + 1;
			// A statement before it may have failed. That failure must stay.
			await created;
			for (const rewind of rewinds) await rewind();
			await this.#session.query(statementOf('rollback', depth));
			// Only now, because a statement may overtake a rollback that waits for earlier responses.
			this.#hasLostWork = extent.followsLoss || extent.hasForeignWork;
		});
	}

	/** Rolls back the innermost nested transaction. */
	async abort(): Promise<void> {
		try {
			await this.rollBack(undefined);
		} finally {
			this.release(undefined);
		}
	}

	/** @throws {FlotillaError} `FLOTILLA_TX_NESTED`: a part of a nested transaction would commit, or other work would not. */
	checkEnded(): void {
		if (this.#hasLostWork) throw loss();
		if (!this.#isBusy && this.#stack.every(({ name }) => name !== undefined)) return;
		throw new FlotillaError(
			'FLOTILLA_TX_NESTED',
			'A transaction ended before a nested one. Nothing was written. Await each nested transaction.',
		);
	}

	/** A branch may not end the nested transaction of another, whose rollback could then no longer happen. */
	#checkOwn(depth: number): void {
		const ended = this.#stack.slice(depth);
		if (ended.some(({ name, extent }) => name === undefined && !isCurrent(extent.owner)))
			throw overlap();
	}

	#indexOf(name: string | undefined): number {
		const index = this.#stack.findLastIndex((one) => one.name === name);
		if (index !== -1) return index;
		throw rejection(
			name === undefined
				? 'No nested transaction is open. The outer one ends when its function returns or throws.'
				: `There is no savepoint '${name}'.`,
		);
	}

	async #alone<T>(work: () => Promise<T>): Promise<T> {
		if (this.#isBusy) throw overlap();
		this.#isBusy = true;
		try {
			return await work();
		} finally {
			this.#isBusy = false;
			this.#opening = undefined;
		}
	}
}

function isCurrent(owner: Branch | undefined): boolean {
	let path = currentBranches();
	while (path !== undefined && path.branch !== owner) path = path.outer;
	return owner === undefined || path !== undefined;
}

function loss(): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_TX_NESTED',
		'The rollback of a nested transaction has also undone work beside it. Nothing was written. Await the nested transaction before other work, or move that work into its function.',
	);
}

function afterFailure(): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_TX_CLOSED',
		'A nested transaction went on working after its function had thrown. That work was rejected.',
	);
}

function overlap(): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_TX_NESTED',
		'Two nested transactions overlap, so a rollback of one would undo the other. Await one before you begin the next.',
	);
}

function rejection(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_STATEMENT', `A statement was not sent. ${reason}`);
}
