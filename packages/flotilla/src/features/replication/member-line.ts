import type { Contender, SharedLine } from '../../database/sqlite/agreement.ts';
import type { Timer } from '../../host/clock.ts';
import type { Group } from './group.ts';
import { replicationLimits } from './limits.ts';

/**
 * Keeps the first waiting transaction of this member in the leader's line for one database.
 *
 * Each request replaces the one before, and says how long the transaction has waited. It is repeated until the
 * transaction has ended. So a new leader learns the same order, and a member that is lost drops out.
 */
export class MemberLine implements SharedLine {
	readonly #group: Group;
	readonly #database: string;
	#first: Contender | undefined;
	#isPlanned = false;
	#renewal: Timer | undefined;

	constructor(group: Group, database: string) {
		this.#group = group;
		this.#database = database;
	}

	announce(first: Contender | undefined): void {
		if (first === this.#first) return;
		this.#first = first;
		if (this.#isPlanned) return;
		// Transactions that share a commit leave together, which needs only one request.
		this.#isPlanned = true;
		void Promise.resolve().then(() => {
			this.#isPlanned = false;
			this.#send();
		});
	}

	#send(): void {
		const first = this.#first;
		this.#renewal?.cancel();
		if (first === undefined) {
			this.#group.leaveLine(this.#database);
			return;
		}
		const { clock } = this.#group.network.host;
		this.#renewal = clock.setTimer(replicationLimits.writeTurnMs / 2, () => this.#send());
		const ask = async (): Promise<boolean> =>
			first === this.#first &&
			this.#group.waitInLine(this.#database, clock.monotonicMs() - first.sinceMs);
		this.#group.wait.retry(ask).then(
			(isGranted) => {
				if (isGranted) first.granted();
			},
			(error: unknown) => {
				if (first === this.#first) first.failed(error);
			},
		);
	}
}
