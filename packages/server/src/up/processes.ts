import { paintError } from '../terminal/paint.ts';
import type { DownFile } from './down-file.ts';
import { Member } from './member.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import type { Planned } from './plan.ts';
import type { RegistryFile } from './registry-file.ts';

const COLOURS = ['cyan', 'magenta', 'yellow', 'green', 'blue', 'red'] as const;

export interface ProcessesParts {
	/** The entry point of the processes, without its extension. */
	readonly entry: URL;
	readonly plan: readonly Planned[];
	/** Lists the running instances, unless they find each other by their database server, their group or a mesh. */
	readonly registry: RegistryFile | undefined;
	readonly downFile: DownFile;
	readonly requestOf: (planned: Planned) => MemberRequest;
	readonly variablesOf: (planned: Planned) => Promise<NodeJS.ProcessEnv>;
	/** Called when one runs, each time. */
	readonly onRunning: (planned: Planned, message: MemberMessage) => void;
	/** Called when one has ended, each time. */
	readonly onEnded: (planned: Planned) => void;
}

/** The processes that should run now, of all that are planned. */
export class Processes {
	readonly #parts: ProcessesParts;
	readonly #members = new Map<Planned, Member>();

	constructor(parts: ProcessesParts) {
		this.#parts = parts;
	}

	/** Resolves when the process was stopped, or has ended too often. */
	start(planned: Planned): Promise<void> {
		const { entry, registry, downFile, requestOf, variablesOf, onRunning, onEnded } = this.#parts;
		const member = new Member({
			name: planned.name,
			entry,
			request: () => requestOf(planned),
			variables: () => variablesOf(planned),
			print: (text) => this.print(planned, text),
			onRunning: (message) => {
				registry?.set(planned, message.addresses);
				downFile.remove(planned.name);
				onRunning(planned, message);
			},
			onEnded: () => {
				registry?.set(planned, []);
				onEnded(planned);
			},
			onDown: (down) => downFile.add(down),
		});
		this.#members.set(planned, member);
		return member.run();
	}

	has(planned: Planned): boolean {
		return this.#members.has(planned);
	}

	/** Lets running calls end, and ends the process. */
	async stop(planned: Planned): Promise<void> {
		const member = this.#members.get(planned);
		this.#members.delete(planned);
		this.#parts.downFile.remove(planned.name);
		await member?.stop();
	}

	async stopAll(): Promise<void> {
		await Promise.all([...this.#members.values()].map((member) => member.stop()));
	}

	killAll(): void {
		for (const member of this.#members.values()) member.kill();
	}

	/** Prints lines with the coloured name of a process in front. */
	print(planned: Planned, text: string): void {
		const { plan } = this.#parts;
		const colour = COLOURS[plan.indexOf(planned) % COLOURS.length] ?? 'cyan';
		const width = Math.max(...plan.map(({ name }) => name.length));
		const title = paintError(colour, planned.name.padEnd(width));
		for (const line of text.split('\n')) process.stderr.write(`${title}  ${line}\n`);
	}
}
