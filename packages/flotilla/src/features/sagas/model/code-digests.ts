import type { Contract } from '../../../contract/contract.ts';
import { fnv1a } from '../../../contract/fnv1a.ts';

type Code = (...args: never[]) => unknown;

/** A comment, a string, a number, or a name. */
const token =
	/\/\/.*|\/\*[\s\S]*?\*\/|(["'])(?:\\.|(?!\1).)*\1|\d[\w.]*|[\p{L}_$][\p{L}\d_$]*|[[`]/gu;

/** Tells versions of functions apart by their text, whatever their comments and their format. */
export class CodeDigests {
	/** By text. A function is a new object for each saga, but an app has few texts. */
	readonly #digests = new Map<string, number>();

	readonly #versions: string;

	/** @param needs The same text returns other values once it calls another major version. */
	constructor(needs: readonly Pick<Contract, 'name' | 'version'>[] = []) {
		const later = needs.filter(({ version }) => version > 1);
		this.#versions = later
			.map(({ name, version }) => `${name}@${version}`)
			.sort()
			.join();
	}

	of(...functions: readonly Code[]): number {
		return fnv1a(this.#versions + functions.map((one) => this.#ofText(String(one))).join());
	}

	#ofText(text: string): number {
		const digest =
			this.#digests.get(text) ?? fnv1a((text.match(token) ?? []).flatMap(normalized).join(' '));
		this.#digests.set(text, digest);
		return digest;
	}
}

/** Undoes the choices of a formatter or a bundler. */
function normalized(text: string): readonly string[] {
	if (text.startsWith('/')) return [];
	if (text.startsWith("'")) return [`"${text.slice(1, -1)}"`];
	if (text === 'undefined') return ['void', '0'];
	return [/^\d/.test(text) ? String(Number(text.replaceAll('_', ''))) : text.replace(/\$\d+$/, '')];
}
