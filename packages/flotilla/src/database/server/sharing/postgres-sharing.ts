import type { Clock } from '../../../host/clock.ts';
import type { SharingObstacle, SqlResult, SqlStatement } from '../../../host/database.ts';
import { descriptionOf } from '../../../sql/describe.ts';
import { excerpt } from '../../session/session-run.ts';
import type { LeftState, SessionCheck } from '../server-connection.ts';
import { Catalogue } from './catalogue.ts';
import {
	type CatalogueObject,
	ownTables,
	type Part,
	requireSameFunction,
	requireUnchanged,
} from './catalogue-queries.ts';
import { hazardWords } from './hazards.ts';
import {
	isSelfContained,
	judge,
	judgeCommonNames,
	judgeTable,
	mayHoldNow,
	needsOnlyOwnCommit,
} from './judgement.ts';
import type { KnownObjects, Obstacle, Reach } from './reach.ts';
import { type Proof, RECHECK_AFTER_MS, type Refusal, type Sharing } from './sharing.ts';

type Template = SqlStatement['strings'];

/** The delay after a lookup has failed. */
const RETRY_AFTER_MS = 1_000;

/** How many statements wait for a lookup, and how many obstacles in statements are remembered for operators. */
const STATEMENTS_MAX = 100;

export interface PostgresSharingParts {
	/** Runs a statement as a snapshot. */
	readonly ask: (statement: SqlStatement) => Promise<SqlResult>;
	readonly clock: Pick<Clock, 'monotonicMs' | 'defer'>;
	/** Whether the service has declared that transactions may see the same `now()`. */
	readonly sharedNow: boolean;
}

/** The result for one template. */
interface Finding extends Proof {
	readonly obstacle: Obstacle | undefined;
	readonly needsOnlyOwnCommit: boolean;
	readonly mayLeaveState: LeftState;
	/** Whether it names only the platform's tables, which have no dates. */
	readonly isOfPlatform: boolean;
}

const ofCatalogue: Finding = {
	objects: [],
	obstacle: undefined,
	needsOnlyOwnCommit: true,
	mayLeaveState: false,
	isOfPlatform: true,
};

/**
 * Lets a statement share a transaction only if it, and all that it can reach, is known not to depend on the transaction's
 * time, identity or session. It asks the catalogue in the background for the names that statements use, so no transaction waits
 * for that, and no other object matters.
 */
export class PostgresSharing implements Sharing {
	readonly #parts: PostgresSharingParts;
	#catalogue: Catalogue;
	#findings = new WeakMap<Template, Finding>();
	/** The statements of this class, which must not be looked up in turn. */
	readonly #own = new WeakSet<Template>();
	readonly #checks = new WeakMap<CatalogueObject, SessionCheck>();
	readonly #pending = new Set<Template>();
	/** The obstacles that have kept transactions from sharing a commit. */
	readonly #met = new Map<string, Obstacle>();
	#isAsking = false;
	#checkedAtMs: number;
	#restsUntilMs = -Infinity;

	constructor(parts: PostgresSharingParts) {
		this.#parts = parts;
		this.#catalogue = new Catalogue(this.#ask);
		this.#checkedAtMs = parts.clock.monotonicMs();
	}

	async forbidsGroups(): Promise<boolean> {
		return false;
	}

	proofOf({ strings, values }: SqlStatement): Proof | Refusal {
		const finding = this.#findingOf(strings);
		if (finding === undefined) return 'unproved';
		const { obstacle, isOfPlatform } = finding;
		if (obstacle === undefined) {
			const hasNow = !isOfPlatform && !this.#parts.sharedNow && values.some(mayHoldNow);
			return hasNow ? 'own commit' : finding;
		}
		return finding.needsOnlyOwnCommit ? 'own commit' : 'obstacle';
	}

	refused({ strings }: SqlStatement): void {
		const obstacle = this.#findings.get(strings)?.obstacle;
		if (obstacle !== undefined && this.#met.size < STATEMENTS_MAX)
			this.#met.set(obstacle.object, obstacle);
	}

	guardOf(proofs: ReadonlySet<Proof>): SqlStatement | undefined {
		const objects = [...proofs].flatMap((proof) => proof.objects);
		return objects.length === 0 ? undefined : this.#asOwn(requireUnchanged(objects));
	}

	mayLeaveState({ strings }: SqlStatement): LeftState {
		const finding = this.#findingOf(strings);
		if (finding === undefined) return true;
		const restsOnSchema = finding.objects.length > 0 || finding.mayLeaveState !== false;
		if (restsOnSchema && this.#isDue) this.#plan();
		return finding.mayLeaveState;
	}

	forget(): void {
		this.#catalogue = new Catalogue(this.#ask);
		this.#findings = new WeakMap();
		this.#met.clear();
		this.#checkedAtMs = this.#parts.clock.monotonicMs();
	}

	async obstacles(): Promise<readonly SharingObstacle[]> {
		await this.#recheck();
		await this.#lookUpPending();
		await this.#catalogue.complete([judgeCommonNames]);
		const { rows } = await this.#ask(ownTables);
		const reaches = await this.#catalogue.complete(
			rows.map(
				({ name }) =>
					(known: KnownObjects) =>
						judgeTable(String(name), known),
			),
		);
		const all = [...reaches.flatMap((reach) => this.#obstaclesOf(reach)), ...this.#met.values()];
		const distinct = new Map(all.map((obstacle) => [obstacle.object, obstacle]));
		return Array.from(distinct.values(), ({ object, hazard }) => ({
			object,
			...hazardWords[hazard],
		}));
	}

	get #isDue(): boolean {
		return this.#parts.clock.monotonicMs() - this.#checkedAtMs >= RECHECK_AFTER_MS;
	}

	#findingOf(template: Template): Finding | undefined {
		const known = this.#findings.get(template);
		if (known !== undefined) return known;
		if (this.#own.has(template)) return ofCatalogue;
		if (this.#pending.has(template)) return this.#plan();
		const reach = walkOf(template)(this.#catalogue.known);
		if (reach.missing.length > 0) {
			if (this.#pending.size < STATEMENTS_MAX) this.#pending.add(template);
			return this.#plan();
		}
		const description = descriptionOf(template, 'postgres');
		const finding = {
			objects: [...reach.objects],
			obstacle: this.#obstaclesOf(reach)[0],
			needsOnlyOwnCommit: needsOnlyOwnCommit(description, reach.obstacles),
			mayLeaveState: this.#stateAfter(reach),
			isOfPlatform:
				description.isUnderstood && description.tables.length > 0 && isSelfContained(description),
		};
		this.#findings.set(template, finding);
		return finding;
	}

	/** Another process may replace a function at any time, and only a group checks that before it commits. */
	#stateAfter({ obstacles, objects }: Reach): LeftState {
		const routines = [...objects].filter(({ parts }) => parts.some(isRoutine));
		if (routines.length === 0)
			return obstacles.some(({ hazard }) => hazard === 'session' || hazard === 'unknown');
		const isHarmless = obstacles.every(({ hazard }) => hazard === 'time');
		if (!isHarmless || routines.some(({ writtenIn }) => writtenIn === undefined)) return true;
		return routines.map((routine) =>
			this.#checks.getOrInsertComputed(routine, () => ({
				statement: requireSameFunction(routine),
				failed: () => this.forget(),
			})),
		);
	}

	#obstaclesOf({ obstacles }: Reach): readonly Obstacle[] {
		return this.#parts.sharedNow ? obstacles.filter(({ hazard }) => hazard !== 'time') : obstacles;
	}

	#plan(): undefined {
		const { clock } = this.#parts;
		if (this.#isAsking || clock.monotonicMs() < this.#restsUntilMs) return;
		this.#isAsking = true;
		clock.defer(() => void this.#catchUp());
	}

	async #catchUp(): Promise<void> {
		try {
			if (this.#isDue) await this.#recheck();
			await this.#lookUpPending();
		} catch {
			// The transactions run alone, and report the error if it concerns them.
			this.#pending.clear();
			this.#restsUntilMs = this.#parts.clock.monotonicMs() + RETRY_AFTER_MS;
		}
		this.#isAsking = false;
		if (this.#pending.size > 0) this.#plan();
	}

	async #lookUpPending(): Promise<void> {
		const templates = [...this.#pending];
		await this.#catalogue.complete(templates.map(walkOf));
		for (const template of templates) this.#pending.delete(template);
	}

	async #recheck(): Promise<void> {
		const atMs = this.#parts.clock.monotonicMs();
		if (await this.#catalogue.isCurrent()) this.#checkedAtMs = atMs;
		else this.forget();
	}

	readonly #ask = (statement: SqlStatement): Promise<SqlResult> =>
		this.#parts.ask(this.#asOwn(statement));

	#asOwn(statement: SqlStatement): SqlStatement {
		this.#own.add(statement.strings);
		return statement;
	}
}

function walkOf(template: Template): (known: KnownObjects) => Reach {
	const label = `the statement ${excerpt(template)}`;
	return (known) => judge(descriptionOf(template, 'postgres'), label, known);
}

function isRoutine({ form, passesWrites }: Part): boolean {
	return form === 'plpgsql' || (form === 'sql' && !passesWrites);
}
