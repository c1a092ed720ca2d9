import { asObject, type Entity } from '../entity.ts';
import { isKey } from './names.ts';

/** The strings that a command has accepted in one field. */
interface History {
	readonly accepted: Set<string>;
	/** The calls that it has rejected with one of them. */
	clashes: number;
	/** Whether it has accepted one twice, or one that another call had before. */
	isShared: boolean;
}

/** A single rejection may have any other cause. */
const CLASHES_MIN = 2;

/**
 * Learns which strings a command takes only once, such as the email address of a new user. Inputs prefer known values, so
 * that command would mostly fail, and all later ones would lack its rows.
 */
export class UniqueFields {
	/** By the address of the command and the name of the field. */
	readonly #histories = new Map<string, History>();

	/** @param known What earlier calls have sent and received. */
	succeeded(address: string, input: unknown, known: readonly Entity[]): void {
		for (const [history, value] of this.#stringsOf(address, input)) {
			history.isShared ||=
				history.accepted.has(value) ||
				known.some(({ fields }) => fields.values().some((other) => other === value));
			history.accepted.add(value);
		}
	}

	/** Takes a call that has failed with a declared error. */
	failed(address: string, input: unknown): void {
		for (const [history, value] of this.#stringsOf(address, input))
			if (history.accepted.has(value)) history.clashes++;
	}

	has(address: string, field: string): boolean {
		const history = this.#histories.get(`${address} ${field}`);
		return history !== undefined && !history.isShared && history.clashes >= CLASHES_MIN;
	}

	/** Leaves out ids, for which `Transitions` learns the same. */
	*#stringsOf(address: string, input: unknown): Generator<readonly [History, string]> {
		const empty = (): History => ({ accepted: new Set(), clashes: 0, isShared: false });
		for (const [field, value] of Object.entries(asObject(input))) {
			if (typeof value === 'string' && !isKey(field))
				yield [this.#histories.getOrInsertComputed(`${address} ${field}`, empty), value];
		}
	}
}
