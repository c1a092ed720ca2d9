import type { SharingObstacle, SqlStatement } from '../../../host/database.ts';
import type { LeftState } from '../server-connection.ts';
import type { CatalogueObject } from './catalogue-queries.ts';

/** Why a statement may share a transaction of the server. */
export interface Proof {
	/** The objects of the schema on whose definitions it rests. Empty for a statement of the platform. */
	readonly objects: readonly CatalogueObject[];
}

/** Why a statement may not share a transaction of the server. */
export type Refusal =
	/** It needs only a transaction that has begun for its function, and that ends with it. */
	| 'own commit'
	/** It may also depend on the timeouts, or on being the first statement, so it always needs its own connection. */
	| 'obstacle'
	/** It needs its own connection this time. */
	| 'unproved';

/** Decides which transactions may share one of the server. */
export interface Sharing {
	/** Whether no transactions may. Never rejects. */
	forbidsGroups(): Promise<boolean>;
	proofOf(statement: SqlStatement): Proof | Refusal;
	/** Called for a statement without a proof whose transaction had neighbors, so that operators learn of it. */
	refused(statement: SqlStatement): void;
	/** Returns a statement that fails if the schema has changed since the proofs; `undefined` if they do not depend on it. */
	guardOf(proofs: ReadonlySet<Proof>): SqlStatement | undefined;
	/** Whether the session must be reset after the transaction of a statement. */
	mayLeaveState(statement: SqlStatement): LeftState;
	/** Called when the schema may have changed. */
	forget(): void;
	/** See `Database.sharingObstacles`. */
	obstacles(): Promise<readonly SharingObstacle[]>;
}

/** Another process may migrate the database. */
export const RECHECK_AFTER_MS = 10_000;

export const needsNoSchema: Proof = { objects: [] };
