import type { GatewayAddresses } from '../commands/addresses.ts';
import type { Planned } from './plan.ts';

/** A fleet at the moment when all its gateways run. */
export interface Opening {
	readonly running: readonly Planned[];
	/** The number of processes that could not start yet. */
	readonly missing: number;
	readonly gateway: GatewayAddresses;
}

/**
 * Decides when each process starts for the first time, without I/O.
 *
 * Before it opens, the gateway may call services, for the keys of tokens. So it starts last, but does not wait for services
 * that cannot start. Further gateways wait for the port of the first. Members start together, because each waits for the others.
 */
export class StartOrder {
	readonly #always: readonly Planned[];
	readonly #gateways: readonly Planned[];
	readonly #waiting: Set<Planned>;
	/** The services that have neither run nor ended yet. */
	readonly #untried: Set<Planned>;
	readonly #running = new Set<Planned>();
	#gateway: GatewayAddresses | undefined;

	constructor(plan: readonly Planned[]) {
		this.#always = plan.filter(({ isSpare }) => !isSpare);
		this.#gateways = this.#always.filter(({ group }) => group.hasGateway);
		this.#waiting = new Set(this.#always);
		this.#untried = new Set(this.#always.filter(({ group }) => !group.hasGateway));
	}

	/** The addresses of the first gateway that has run. */
	get gateway(): GatewayAddresses | undefined {
		return this.#gateway;
	}

	/** Returns the processes that may start now, each only once. */
	takeDue(): readonly Planned[] {
		const due = [...this.#waiting].filter((planned) => this.#isDue(planned));
		for (const planned of due) this.#waiting.delete(planned);
		return due;
	}

	/** Returns the opening if this process completes it. */
	running(planned: Planned, gateway: GatewayAddresses | undefined): Opening | undefined {
		if (planned.isSpare || this.#running.has(planned)) return undefined;
		this.#untried.delete(planned);
		this.#running.add(planned);
		this.#gateway ??= gateway;
		if (gateway === undefined || !this.#gateways.every((one) => this.#running.has(one)))
			return undefined;
		const running = this.#always.filter((one) => this.#running.has(one));
		return { running, missing: this.#always.length - running.length, gateway };
	}

	ended(planned: Planned): void {
		this.#untried.delete(planned);
	}

	#isDue(planned: Planned): boolean {
		if (planned.isMember || !planned.group.hasGateway) return true;
		return planned === this.#gateways[0] ? this.#untried.size === 0 : this.#gateway !== undefined;
	}
}
