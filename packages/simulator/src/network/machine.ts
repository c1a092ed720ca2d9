import type { SimulatedProcess } from '../kernel/kernel.ts';
import type { ConnectionEnd } from './connection-end.ts';

/** A process that listens on a port. */
export interface PortListener {
	readonly process: SimulatedProcess;
	/** Whether its connections carry byte streams or whole messages. */
	readonly carries: 'bytes' | 'messages';
	/** Whether only processes of the same machine may connect. */
	readonly loopbackOnly: boolean;
	/** Called with each established connection, as an event of the process. */
	readonly accept: (end: ConnectionEnd) => void;
}

const firstEphemeralPort = 49_152;
const lastPort = 65_535;

/** A machine from the view of the network: whether it is up, and its ports. */
export class Machine {
	readonly name: string;
	up = true;
	readonly listeners: Map<number, PortListener> = new Map();
	#nextPort = firstEphemeralPort;

	constructor(name: string) {
		this.name = name;
	}

	/** Returns the next free port; `undefined` if all are in use. */
	freePort(): number | undefined {
		for (let attempts = firstEphemeralPort; attempts <= lastPort; attempts++) {
			const port = this.#nextPort;
			this.#nextPort = port === lastPort ? firstEphemeralPort : port + 1;
			if (!this.listeners.has(port)) return port;
		}
		return undefined;
	}

	/** Frees the ports of a process. */
	release(process: SimulatedProcess): void {
		for (const [port, owner] of this.listeners) {
			if (owner.process === process) this.listeners.delete(port);
		}
	}
}
