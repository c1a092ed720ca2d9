import type { Codec } from '@flotilla/protocols';
import { describe } from './describe.ts';
import type { Weather } from './weather.ts';
import type { CoreWorld } from './world.ts';

/** One end of the network. */
export interface Endpoint<M> {
	readonly name: string;
	/** The name under which others know it. Two machines of one liar share it. */
	readonly member: string;
	readonly isUp: boolean;
	receive(from: string, message: M): void;
}

/** A network that loses, doubles and reorders single messages. Streams would hide bugs of cores. */
export class Datagrams<M> {
	/** Whether the way from one machine to another is cut. */
	isCut: ((from: string, to: string) => boolean) | undefined;
	readonly #world: CoreWorld;
	readonly #weather: Weather;
	readonly #codec: Codec<M>;

	constructor(world: CoreWorld, { weather, codec }: { weather: Weather; codec: Codec<M> }) {
		this.#world = world;
		this.#weather = weather;
		this.#codec = codec;
	}

	send(from: Endpoint<M>, to: Endpoint<M>, sent: M): void {
		const world = this.#world;
		const { lostShare, doubledShare, lateShare, lateMs, latencyMs, isEncoded } = this.#weather;
		if (this.isCut?.(from.name, to.name) || world.happens(lostShare)) return;
		const message = isEncoded ? this.#codec.decode(this.#codec.encode(sent)) : sent;
		const arrive = (): void => {
			if (!to.isUp) return;
			const { nowMs: atMs, steps } = world;
			steps?.push({ kind: 'message', atMs, from: from.name, to: to.name, text: describe(message) });
			to.receive(from.member, message);
		};
		do {
			const extraMs = world.draw(world.happens(lateShare) ? lateMs : latencyMs);
			world.after(latencyMs / 2 + extraMs, arrive);
		} while (world.happens(doubledShare));
	}
}
