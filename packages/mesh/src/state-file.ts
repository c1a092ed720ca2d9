import { FlotillaError } from 'flotilla';
import type { Disk } from 'flotilla/engine';
import { readWhole, writeWhole } from 'flotilla/run';

const FORMAT = 1;

/** A JSON file that only its owner can read, and that is replaced whole. One write may run at a time. */
export class StateFile<State> {
	readonly #place: readonly [disk: Disk, directory: string, name: string];
	#written: string | undefined;

	constructor(disk: Disk, directory: string, name: string) {
		this.#place = [disk, directory, name];
	}

	/** @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: the file is damaged, or a newer version wrote it. */
	async read(): Promise<State | undefined> {
		const text = await readWhole(...this.#place);
		if (text === undefined) return undefined;
		// The message of a syntax error would quote a private key.
		const content = await Promise.try(() => JSON.parse(text)).catch(() => undefined);
		if (content?.format === FORMAT) return content.state;
		const [, directory, name] = this.#place;
		const message = `The file ${directory}/${name} is damaged, or a newer version wrote it.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}

	/** Writes and syncs the state as it is now, if it has changed. */
	async write(state: State): Promise<void> {
		const text = JSON.stringify({ format: FORMAT, state });
		if (text === this.#written) return;
		this.#written = undefined;
		await writeWhole(...this.#place, text, 0o600);
		this.#written = text;
	}
}
