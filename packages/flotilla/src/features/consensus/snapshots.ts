import type { LogInput, Piece, PieceRequest, Snapshot, Status } from '@flotilla/protocols';
import { errorText } from '../../errors/error-text.ts';
import type { Applier } from './applier.ts';
import { consensusLimits } from './limits.ts';
import type { MemberNetwork } from './member-network.ts';
import type { ReplicaOptions } from './replica.ts';
import { SnapshotFiles } from './snapshot-files.ts';

const retryMs = 5_000;
/** A transfer puts the next snapshot off until the log has this many times its usual size. */
const patience = 4;

interface SnapshotsParts extends Pick<ReplicaOptions, 'state' | 'directory' | 'snapshotAfter'> {
	readonly network: MemberNetwork;
	readonly applier: Applier;
	readonly step: (input: LogInput<never>) => void;
	readonly failed: (error: unknown) => void;
}

/** Takes, serves, fetches and removes the snapshots of a member. */
export class Snapshots {
	/** A snapshot is due until there is one with this entry. */
	wantedIndex = 0;
	readonly #parts: SnapshotsParts;
	readonly #files: SnapshotFiles;
	/** At most one task of each name runs. */
	readonly #tasks = new Map<string, Promise<void>>();
	#queue: Promise<void> = Promise.resolve();
	#passedBytes = 0;
	#notBeforeMs = -Infinity;

	constructor(parts: SnapshotsParts) {
		this.#parts = parts;
		this.#files = new SnapshotFiles({ host: parts.network.host, directory: parts.directory });
	}

	takeIfDue({ snapshot, isSendingSnapshot }: Status): void {
		const { applier, state, snapshotAfter, network, step } = this.#parts;
		const { position, passedBytes } = applier;
		const lastIndex = snapshot?.position.index ?? 0;
		const isWanted = lastIndex < this.wantedIndex && this.wantedIndex <= position.index;
		// This is not positive before the end of a restore.
		const entries = position.index - lastIndex;
		const fill = Math.max(
			entries / (snapshotAfter?.entries ?? consensusLimits.snapshotAfterEntries),
			(passedBytes - this.#passedBytes) /
				(snapshotAfter?.bytes ?? consensusLimits.snapshotAfterBytes),
		);
		const isDue = fill >= (isSendingSnapshot ? patience : 1) || isWanted;
		const { clock } = network.host;
		if (!isDue || entries <= 0 || clock.monotonicMs() < this.#notBeforeMs) return;
		this.#run('take a snapshot', async () => {
			this.#notBeforeMs = clock.monotonicMs() + retryMs;
			step({ kind: 'snapshot', snapshot: await this.#files.write(position, state.snapshot()) });
			this.#passedBytes = passedBytes;
			this.#notBeforeMs = -Infinity;
		});
	}

	restore(snapshot: Snapshot): void {
		this.#parts.applier.restore(snapshot.position, async () => {
			await this.#tasks.get('take a snapshot');
			return this.#files.read(snapshot);
		});
	}

	serve(request: PieceRequest, snapshot: Snapshot | undefined): void {
		const { step } = this.#parts;
		if (snapshot?.digest !== request.digest) return;
		this.#run(`send a snapshot to ${request.to}`, async () => {
			step({ kind: 'loaded', request, bytes: await this.#files.load(request) });
		});
		if (request.offset > 0) return;
		// The receiver would reject a damaged file, and ask for it again forever.
		this.#run('verify a snapshot', async () => {
			if (await this.#files.isIntact(snapshot)) return;
			this.wantedIndex = Math.max(this.wantedIndex, snapshot.position.index + 1);
			// The next leader has its own snapshot, and its first entry lets this member take a new one.
			step({ kind: 'hand-over' });
			throw new Error(`snapshot-${snapshot.digest} is damaged, and will be replaced.`);
		});
	}

	store(piece: Piece): void {
		const { network, step } = this.#parts;
		this.#inOrder(async () => {
			if (await this.#files.store(piece)) {
				network.host.onState?.('replication.snapshot-received');
				step({ kind: 'snapshot', snapshot: piece.snapshot });
			}
			step({ kind: 'stored' });
		});
	}

	/** The durable log no longer needs older snapshots. A restore that waits still may. */
	keepOnly({ position }: Snapshot): void {
		this.#parts.applier.enqueue(async () =>
			this.#inOrder(() => this.#files.removeBefore(position.index)),
		);
	}

	async close(): Promise<void> {
		await Promise.all([this.#queue, ...this.#tasks.values()]);
	}

	#inOrder(task: () => Promise<void>): void {
		this.#queue = this.#queue.then(task).catch(this.#parts.failed);
	}

	#run(name: string, task: () => Promise<void>): void {
		if (this.#tasks.has(name)) return;
		const { network, directory } = this.#parts;
		const warn = (error: unknown): void =>
			network.log('warn', `this member could not ${name}`, { directory, error: errorText(error) });
		this.#tasks.set(
			name,
			task()
				.catch(warn)
				.finally(() => this.#tasks.delete(name)),
		);
	}
}
