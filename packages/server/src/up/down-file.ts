import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isOwnProcess, readOwn } from '../serve/running-description.ts';

/** A process of `flotilla up` that has ended, and cannot describe itself. */
export interface DownProcess {
	readonly name: string;
	/** How it ended, such as `with exit code 1` or `by SIGKILL`. */
	readonly how: string;
	/** Whether it has ended so often that it is not started again. */
	readonly staysDown: boolean;
}

interface Content {
	readonly supervisorId: number;
	readonly processes: readonly DownProcess[];
}

const nameOf = (app: string): string => `${app}.down.json`;

/** Lists the processes of a fleet that should run and do not, for `flotilla status`. */
export class DownFile implements Disposable {
	readonly #path: string;
	readonly #processes = new Map<string, DownProcess>();

	/** @param root Contains the data directories of the processes. */
	constructor(root: string, app: string) {
		this.#path = join(root, nameOf(app));
	}

	add(down: DownProcess): void {
		this.#processes.set(down.name, down);
		this.#write();
	}

	remove(name: string): void {
		if (this.#processes.delete(name)) this.#write();
	}

	[Symbol.dispose](): void {
		rmSync(this.#path, { force: true });
	}

	#write(): void {
		const content: Content = {
			supervisorId: process.pid,
			processes: [...this.#processes.values()],
		};
		try {
			writeFileSync(`${this.#path}.new`, JSON.stringify(content), { mode: 0o600 });
			renameSync(`${this.#path}.new`, this.#path);
		} catch {
			// A full disk also ends processes, and must not end their supervisor. Its log has the same facts.
		}
	}
}

/** Reads a {@link DownFile}. The file of a supervisor that was killed lists nothing. */
export function readDownFile(root: string, app: string): readonly DownProcess[] {
	try {
		const { supervisorId, processes } = JSON.parse(readOwn(root, nameOf(app))) as Content;
		return isOwnProcess(supervisorId) ? processes : [];
	} catch {
		return [];
	}
}
