import type { SharingObstacle, SqlStatement } from '../../../host/database.ts';
import type { CatalogueObject } from './catalogue-queries.ts';

/** Why a statement may share a transaction of the server. */
export interface Proof {
	/** The objects of the schema on whose definitions it rests. Empty for a statement of the platform. */
	readonly objects: readonly CatalogueObject[];
}

/** Decides which transactions may share one of the server. */
export interface Sharing {
	/** Whether no transactions may. Never rejects. */
	forbidsGroups(): Promise<boolean>;
	/** Returns `obstacle` if the statement must always run alone, and `unproved` if it must this time. */
	proofOf(statement: SqlStatement): Proof | 'obstacle' | 'unproved';
	/** Returns a statement that fails if the schema has changed since the proofs; `undefined` if they do not depend on it. */
	guardOf(proofs: ReadonlySet<Proof>): SqlStatement | undefined;
	/** Whether the session must be reset after the transaction of a statement. */
	mayLeaveState(statement: SqlStatement): boolean;
	/** Called when the schema may have changed. */
	forget(): void;
	/** See `Database.sharingObstacles`. */
	obstacles(): Promise<readonly SharingObstacle[]>;
}

/** Another process may migrate the database. */
export const RECHECK_AFTER_MS = 10_000;

export const needsNoSchema: Proof = { objects: [] };
