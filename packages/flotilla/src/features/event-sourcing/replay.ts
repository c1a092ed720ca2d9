import { base64url } from '../../context/base64url.ts';
import type { StreamEvent } from '../events/model/event.ts';
import {
	decryptText,
	encryptText,
	erasedSecret,
	personsOf,
	revealed,
} from '../events/model/personal-fields.ts';
import type { LogAccess } from '../events/runner/log-writer.ts';
import { readSecrets } from '../events/store/secrets.ts';
import { evolved, type Model, type ReadEvent, readEvent, stateJson, unreadable } from './fold.ts';
import { aggregateLimits } from './limits.ts';
import type { Snapshot } from './snapshots.ts';
import { readStream } from './streams.ts';

/** The end of a replay: a version that exists, or the last event up to a time if that comes first. */
export interface Until {
	readonly version: number;
	readonly atMs: number;
}

type Observer = (event: StreamEvent, read: ReadEvent) => void;

/** The state of one stream on its way through the events, within one transaction. */
export class Replay {
	version = 0;
	/** The version of the usable snapshot in the database; 0 for none. */
	savedVersion = 0;
	readonly #model: Model;
	readonly #access: LogAccess;
	readonly #stream: string;
	/** The keys of the persons in the events so far. */
	readonly #secrets = new Map<string, string>();
	#atMs = 0;
	/** The checked JSON of the state; `undefined` after an event, while `#state` has it. */
	#json: string | undefined;
	#state: unknown;

	constructor(model: Model, access: LogAccess, stream: string) {
		this.#model = model;
		this.#access = access;
		this.#stream = stream;
		this.#json = model.initial;
	}

	/** Returns a copy of the state, which its receiver may change. */
	state(): unknown {
		return JSON.parse(this.#checkedJson());
	}

	snapshot(): Snapshot {
		const [persons, json] = [[...this.#secrets.keys()], this.#checkedJson()];
		const state =
			persons.length === 0 ? json : encryptText(this.#access.crypto, this.#jointSecret(), json);
		return { version: this.version, atMs: this.#atMs, persons, state };
	}

	/** Begins at a snapshot. Returns false if it lies beyond the end, or if one of its persons was erased since. */
	async restore({ version, atMs, persons, state }: Snapshot, until: Until): Promise<boolean> {
		if (version > until.version || atMs > until.atMs) return false;
		if (persons.length > 0) await this.#meet(persons);
		const json =
			persons.length === 0 ? state : decryptText(this.#access.crypto, this.#jointSecret(), state);
		if (json === undefined) {
			this.#secrets.clear();
			return false;
		}
		[this.version, this.#atMs, this.#json] = [version, atMs, json];
		return true;
	}

	/** Applies stored events, a page at a time. @param observe Called after each. */
	async advance(until: Until, observe?: Observer): Promise<void> {
		while (this.version < until.version) {
			const after = this.version;
			const range = {
				after,
				until: Math.min(until.version, after + aggregateLimits.readBatchSize),
			};
			const events = await readStream(this.#access.session, this.#stream, range);
			if (events.length === 0) throw this.#missing();
			const due = events.filter(({ emittedAtMs }) => emittedAtMs <= until.atMs);
			await this.apply(due, observe);
			if (due.length < events.length) return;
		}
	}

	/** Applies the next events. New ones take this way too, so a change returns the state that a replay will find. */
	async apply(events: readonly StreamEvent[], observe?: Observer): Promise<void> {
		const unknown = personsOf(events).filter((person) => !this.#secrets.has(person));
		if (unknown.length > 0) await this.#meet(unknown);
		for (const event of events) {
			if (event.version !== this.version + 1) throw this.#missing();
			const shown = revealed(this.#access.crypto, this.#secrets, event);
			const before = this.#json === undefined ? this.#state : JSON.parse(this.#json);
			this.#state = evolved(this.#model, before, readEvent(this.#model, shown));
			[this.version, this.#atMs, this.#json] = [event.version, event.emittedAtMs, undefined];
			observe?.(event, readEvent(this.#model, shown));
		}
	}

	#checkedJson(): string {
		this.#json ??= stateJson(this.#model.state, this.#state, this.#stream);
		return this.#json;
	}

	async #meet(persons: readonly string[]): Promise<void> {
		const { session, context, mentions } = this.#access;
		const found = await readSecrets(session, persons);
		for (const person of persons) {
			const secret = found.get(person) ?? erasedSecret;
			this.#secrets.set(person, secret);
			if (secret !== erasedSecret) mentions.add(context, person);
		}
	}

	#jointSecret(): string {
		return base64url(this.#access.crypto.digest([this.#stream, ...this.#secrets.values()].join()));
	}

	#missing(): Error {
		return unreadable({ stream: this.#stream, version: this.version + 1 }, 'is missing in the log');
	}
}
