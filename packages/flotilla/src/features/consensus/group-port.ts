import type { LogInput, Status } from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { fieldsOf, optional, text } from '../../transport/fields.ts';
import { textOf } from '../../transport/frame.ts';
import type { Replacement, Report } from './admission.ts';
import { joined, utf8 } from './bytes.ts';
import { type Identity, nameOf } from './identity.ts';
import { consensusLimits } from './limits.ts';
import type { MemberNetwork } from './member-network.ts';
import type { ReplicaStatus } from './replica.ts';

interface PortParts {
	readonly network: MemberNetwork;
	readonly identity: Identity;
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

	constructor(parts: PortParts) {
		this.#parts = parts;
		const { network, identity } = parts;
		this.#origin = hex(network.host.crypto.digest(identity.founders.join(' ')).subarray(0, 8));
		this.#stops = [
			network.handle(`log/${this.#origin}`, (body) => this.#receive(body)),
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
	}

	send(to: string, message: Uint8Array): void {
		const { network, identity } = this.#parts;
		network.notify(to, `log/${this.#origin}`, joined([utf8(`${identity.id} ${to}\n`), message]));
	}

	close(): void {
		for (const stop of this.#stops.splice(0)) stop();
	}

	#receive(body: Uint8Array): '' {
		const { network, identity, receive } = this.#parts;
		const end = body.indexOf(10);
		const [from = '', to] = textOf(body.subarray(0, end)).split(' ');
		// The message may be for a former log at this address.
		if (to !== identity.id) return '';
		this.#heardAtMs.set(from, network.host.clock.monotonicMs());
		receive(from, body.slice(end + 1));
		return '';
	}

	#report(): Report {
		const { network, identity, inspect, status } = this.#parts;
		const { voters, learners } = inspect().decided.membership;
		const listed = [...network.members.keys()].sort();
		return { ...identity, listed, ids: [...voters, ...learners], status: status() };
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
