import { readWhole, writeWhole } from '../../host/whole-file.ts';
import { decodeChecked, encodeChecked } from './checked-json.ts';
import type { Damage, Place } from './disk-log.ts';
import { consensusLimits } from './limits.ts';

export const witnessFile = 'witness.json';

/** The latest `DiskLog.syncedEnd` that each other member has reported, by its id. */
export type LogEnds = Readonly<Record<string, string>>;

interface Stored {
	readonly fileId: string;
	readonly logEnds: LogEnds;
}

/**
 * The evidence against members that return with an older copy of their directory, and so have forgotten votes and entries.
 *
 * The file names its own id in the file system, which exposes a copy of this member's files. A snapshot of a volume keeps
 * that id, so the file also has the ends of the others' logs, which never move back.
 */
export class Witness {
	/** Whether this directory was copied since its member last ran. */
	readonly isCopy: boolean;
	readonly #place: Place;
	readonly #logEnds: Map<string, string>;
	#hasNews = true;

	/** A directory without the file is trusted: earlier versions wrote none. */
	static async open(place: Place): Promise<Witness | Damage> {
		const { host, directory } = place;
		const path = `${directory}/${witnessFile}`;
		const text = await readWhole(host.disk, directory, witnessFile);
		if (text === undefined) return new Witness(place, { logEnds: {}, isCopy: false });
		const stored = decodeChecked<Stored>(place, text);
		if (stored === undefined) return { damage: `${path} is damaged` };
		const isCopy = stored.fileId !== (await host.disk.fileId(path));
		return new Witness(place, { logEnds: stored.logEnds, isCopy });
	}

	private constructor(place: Place, { logEnds, isCopy }: Pick<Witness, 'logEnds' | 'isCopy'>) {
		this.isCopy = isCopy;
		this.#place = place;
		this.#logEnds = new Map(Object.entries(logEnds));
	}

	get logEnds(): LogEnds {
		return Object.fromEntries(this.#logEnds);
	}

	/** Empty, and so before every end, for a member that has reported none. */
	logEndOf(id: string): string {
		return this.#logEnds.get(id) ?? '';
	}

	record(id: string, logEnd: string): void {
		if (logEnd <= this.logEndOf(id)) return;
		this.#logEnds.set(id, logEnd);
		this.#hasNews = true;
		if (this.#logEnds.size <= consensusLimits.witnessedLogs) return;
		const [oldest = ''] = this.#logEnds.keys();
		this.#logEnds.delete(oldest);
	}

	/** Writes a new file, so that a copy does not pass even if it overwrites the old one in place. One call at a time. */
	async save(): Promise<void> {
		if (!this.#hasNews) return;
		const { host, directory } = this.#place;
		const contentOf = async (path: string): Promise<string> => {
			const stored: Stored = { fileId: await host.disk.fileId(path), logEnds: this.logEnds };
			return encodeChecked(this.#place, stored);
		};
		this.#hasNews = false;
		try {
			await writeWhole(host.disk, directory, witnessFile, contentOf, 0o600);
		} catch (error) {
			this.#hasNews = true;
			throw error;
		}
	}
}
