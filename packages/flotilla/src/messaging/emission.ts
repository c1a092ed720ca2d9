import type { Context } from '../context/context.ts';
import { uuidV7 } from '../context/identifiers.ts';
import { originOf } from '../context/origin.ts';
import type { EventType } from '../contract/compile-events.ts';
import type { Contract } from '../contract/contract.ts';
import { storedJson } from '../contract/stored-json.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import type { RandomSource } from '../host/random.ts';
import { limits } from '../limits.ts';
import type { LogEvent } from './log.ts';
import { latest, tokenText } from './token.ts';

export interface EmissionParts {
	readonly contract: Contract;
	readonly context: Context;
	readonly clock: Clock;
	readonly random: RandomSource;
}

/** The events of one run of a transaction. */
export class Emission {
	/** The functions of `t.emit`, which validate an event and collect it. */
	readonly emit: Readonly<Record<string, (data: unknown) => void>>;
	/** The collected events with the reach `every instance`, which the log does not get. */
	readonly broadcasts: LogEvent[] = [];
	readonly #parts: EmissionParts;
	readonly #events: LogEvent[] = [];
	#closed = false;

	constructor(parts: EmissionParts) {
		this.#parts = parts;
		this.emit = Object.fromEntries(
			[...parts.contract.events.values()].map((type) => [
				type.name,
				(data: unknown) => this.#add(type, data),
			]),
		);
	}

	/** The function `t.token`. */
	readonly token = (): string =>
		tokenText({ service: this.#parts.contract.name, place: this.#events.at(-1)?.id ?? latest });

	/** Refuses further events, and returns the collected ones in order. */
	close(): readonly LogEvent[] {
		this.#closed = true;
		return this.#events;
	}

	#add(type: EventType, data: unknown): void {
		if (this.#closed) {
			const message = `The event ${type.address} was emitted after its transaction had ended, and is lost.`;
			throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
		}
		if (this.#events.length + this.broadcasts.length >= limits.eventsPerTransaction) {
			throw refusal(type, `its transaction has ${limits.eventsPerTransaction} events already`);
		}
		(type.reach === 'durable' ? this.#events : this.broadcasts).push(
			eventOf(type, data, this.#parts),
		);
	}
}

function eventOf(type: EventType, data: unknown, parts: EmissionParts): LogEvent {
	const { context, clock, random } = parts;
	const stored = storedJson(type.data, data, limits.eventLength);
	if ('problem' in stored) throw refusal(type, stored.problem);
	const orderingKey = (data as Record<string, string>)[type.key] as string;
	if (orderingKey.length > limits.orderingKeyLength) {
		throw refusal(type, `its ordering key exceeds ${limits.orderingKeyLength} characters`);
	}
	return {
		id: uuidV7(clock, random),
		event: type.address,
		orderingKey,
		data: stored.json,
		context: originOf(context),
		emittedAtMs: clock.wallMs(),
	};
}

function refusal(type: EventType, reason: string): FlotillaError {
	const message = `The event ${type.address} was not emitted: ${reason}.`;
	return new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { effect: 'none' });
}
