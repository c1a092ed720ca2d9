import type { Administration } from '../../admin/administer.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { checkNeeded } from '../../service/check-needed.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { checkServes } from '../../transport/discovery/check-serves.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { callingCommand, requireDatabase } from '../../work/calling-context.ts';
import type { CommandRunner } from '../../work/command.ts';
import { logLateFailure } from '../../work/late-failure.ts';
import { Coordinator, outcomeHandler } from './coordinator.ts';
import { decisionsMigration } from './decisions.ts';
import { coordinatorOf, decodeOutcome, decodeQuestion } from './messages.ts';
import { Participant, probeHandler, questionHandler } from './participant.ts';

/** The feature of transactions over several services: `atomic`. */
export const twoPhaseCommit: Feature = feature({
	name: 'twoPhaseCommit',
	migrations: [decisionsMigration],
	create: (parts) => new TwoPhaseCommit(parts),
});

class TwoPhaseCommit implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		[outcomeHandler]: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const { transaction, participant, outcome } = decodeOutcome(body);
			checkServes(peer, coordinatorOf(transaction), 'decide about its transactions');
			await memberOf(this.#participants, participant).end(transaction, outcome);
			return '';
		}),
		[questionHandler]: this.#responding((one, transaction) => one.outcomeOf(transaction)),
		[probeHandler]: this.#responding((one, transaction) =>
			one.isRunning(transaction) ? 'running' : 'unknown',
		),
	};
	readonly #parts: FeatureParts;
	/** By name of the service. */
	readonly #coordinators = new Map<string, Coordinator>();
	readonly #participants = new Map<string, Participant>();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { units, host, telemetry, peers } = parts;
		for (const [service, unit] of units) {
			const { database } = unit;
			this.#coordinators.set(
				service,
				new Coordinator({ service, database, host, telemetry, peers }),
			);
			this.#participants.set(service, new Participant({ service, unit, host, telemetry, peers }));
		}
	}

	/** The handler of a participant's request about a transaction. */
	#responding(
		respond: (coordinator: Coordinator, transaction: string) => Promise<string> | string,
	): PeerHandler {
		return checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const { transaction } = decodeQuestion(body);
			checkNeeded(peer, this.#parts.app, coordinatorOf(transaction));
			return respond(memberOf(this.#coordinators, coordinatorOf(transaction)), transaction);
		});
	}

	environmentOf({ contract: { name } }: Service, commands: CommandRunner | undefined): object {
		const atomic = async (work: () => unknown): Promise<unknown> => {
			if (requireDatabase(this.#parts.units.get(name), name).fence !== undefined) {
				const message = `'${name}' is sharded, so it cannot use \`atomic\`: a participant could ask the wrong shard for the decision.`;
				throw new FlotillaError('FLOTILLA_CROSS_SHARD', message);
			}
			const coordinator = memberOf(this.#coordinators, name);
			return coordinator.atomic(callingCommand(name), commands as CommandRunner, work);
		};
		return {
			atomic: (work: () => unknown) => logLateFailure(this.#parts.host, atomic(work)),
		};
	}

	async admin(): Promise<Administration> {
		const { administerTransactions } = await import('./administration.ts');
		return administerTransactions(this.#participants);
	}

	async start(): Promise<void> {
		for (const participant of this.#participants.values()) await participant.start();
		for (const coordinator of this.#coordinators.values()) coordinator.start();
	}

	async close(): Promise<void> {
		for (const participant of this.#participants.values()) participant.close();
		for (const coordinator of this.#coordinators.values()) coordinator.close();
	}
}

function memberOf<T>(members: ReadonlyMap<string, T>, service: string): T {
	const member = members.get(service);
	if (member !== undefined) return member;
	const message = `'${service}' does not run in this process, or has no database.`;
	throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
}
