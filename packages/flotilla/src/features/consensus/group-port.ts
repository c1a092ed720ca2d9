import type { LogInput, Status } from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { fieldsOf, optional, text } from '../../transport/fields.ts';
import { textOf } from '../../transport/frame.ts';
import type { Replacement, Report } from './admission.ts';
import { joined, utf8 } from './bytes.ts';
import type { DiskLog } from './disk-log.ts';
import { type Identity, nameOf } from './identity.ts';
import { consensusLimits } from './limits.ts';
import type { MemberNetwork } from './member-network.ts';
import type { ReplicaStatus } from './replica.ts';
import type { Witness } from './witness.ts';

interface PortParts {
	readonly network: MemberNetwork;
	readonly identity: Identity;
	readonly log: DiskLog;
	readonly witness: Witness;
	/** Another member has seen this member's log end later than it does now. */
	readonly exposed: (by: string) => void;
	readonly inspect: () => Status;
	readonly status: () => ReplicaStatus;
	readonly receive: (from: string, message: Uint8Array) => void;
	readonly step: (input: LogInput<never>) => void;
	readonly nextId: () => string;
}

/** The messages and requests of one group on the network of members. See docs/reference/wire.md. */
export class GroupPort {
	readonly #parts: PortParts;
	/** A hash of the founders, which distinguishes this group from another with the same name. */
	readonly #origin: string;
	readonly #heardAtMs = new Map<string, number>();
	readonly #stops: (() => void)[];
	readonly #witnessing: BackgroundTask;

	constructor(parts: PortParts) {
		this.#parts = parts;
		const { network, identity } = parts;
		this.#origin = hex(network.host.crypto.digest(identity.founders.join(' ')).subarray(0, 8));
		this.#stops = [
			network.handle(`log/${this.#origin}`, (body) => this.#receive(body)),
			network.handle(`ends/${this.#origin}`, (body) => this.#receive(body)),
			network.handle('report', () => JSON.stringify(this.#report())),
			network.handle('replace', (body) => {
				const fields = fieldsOf(body);
				this.#replace({
					remove: optional(fields, 'remove', text),
					add: optional(fields, 'add', text),
				});
				return '';
			}),
		];
		this.#witnessing = new BackgroundTask({
			clock: network.host.clock,
			intervalMs: consensusLimits.witnessIntervalMs,
			run: () => this.#exchangeEnds(),
		});
		this.#witnessing.start(consensusLimits.witnessIntervalMs);
	}

	send(to: string, message: Uint8Array): void {
		this.#parts.network.notify(to, `log/${this.#origin}`, joined([this.#headFor(to), message]));
	}

	stop(): void {
		for (const stop of this.#stops.splice(0)) stop();
		this.#witnessing.stop();
	}

	async close(): Promise<void> {
		await this.#witnessing.close();
		await this.#saveWitness();
	}

	#headFor(to: string): Uint8Array {
		const { identity, log, witness } = this.#parts;
		return utf8(`${identity.id} ${to} ${log.syncedEnd} ${witness.logEndOf(to)}\n`);
	}

	#receive(body: Uint8Array): '' {
		const { network, identity, log, witness, exposed, receive } = this.#parts;
		const end = body.indexOf(10);
		const [from = '', to, senderEnd = '', ownEnd = ''] = textOf(body.subarray(0, end)).split(' ');
		// The message may be for a former log at this address.
		if (to !== identity.id) return '';
		witness.record(from, senderEnd);
		if (ownEnd > log.syncedEnd) exposed(nameOf(from));
		else if (end + 1 < body.length) {
			this.#heardAtMs.set(from, network.host.clock.monotonicMs());
			receive(from, body.slice(end + 1));
		}
		return '';
	}

	/** Followers send each other nothing else, and the leader may be gone when one returns with an older log. */
	#exchangeEnds(): Promise<void> {
		const { network, identity } = this.#parts;
		for (const to of this.#report().ids) {
			if (to !== identity.id) network.notify(to, `ends/${this.#origin}`, this.#headFor(to));
		}
		return this.#saveWitness();
	}

	#saveWitness(): Promise<void> {
		const { network, witness } = this.#parts;
		return witness.save().catch((error) => {
			network.log('warn', 'this member could not save the ends of the logs', {
				error: errorText(error),
			});
		});
	}

	#report(): Report {
		const { network, identity, inspect, status, witness } = this.#parts;
		const { voters, learners } = inspect().decided.membership;
		const listed = [...network.members.keys()].sort();
		return {
			...identity,
			listed,
			ids: [...voters, ...learners],
			status: status(),
			logEnds: witness.logEnds,
		};
	}

	/** Proposes the next step of a replacement. The removal comes first, so the majority never grows. */
	#replace({ remove, add }: Replacement): void {
		const { identity, step, nextId } = this.#parts;
		const { ids, status } = this.#report();
		if (!status?.isWriter) return;
		if (remove !== undefined && ids.includes(remove)) {
			this.#checkMajorityWithout(remove);
			step({ kind: 'remove', id: nextId(), member: remove });
		} else if (add !== undefined && ids.length < identity.founders.length) {
			if (!ids.map(nameOf).includes(nameOf(add))) step({ kind: 'add', id: nextId(), member: add });
		}
	}

	#checkMajorityWithout(removed: string): void {
		const { network, identity, inspect } = this.#parts;
		const sinceMs = network.host.clock.monotonicMs() - consensusLimits.responseTimeoutMs;
		const rest = inspect().decided.membership.voters.filter((id) => id !== removed);
		const live = rest.filter(
			(id) => id === identity.id || (this.#heardAtMs.get(id) ?? sinceMs) > sinceMs,
		);
		if (2 * live.length > identity.founders.length) return;
		throw new FlotillaError(
			'FLOTILLA_UNAVAILABLE',
			`${nameOf(removed)} was not removed: the other voters that respond (${live.map(nameOf).join(', ')}) are no majority of ${identity.founders.length}.`,
		);
	}
}
