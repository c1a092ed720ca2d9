import type { DiskLock, Host } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import { writeWhole } from 'flotilla/run';
import { OwnTls } from '../identity/own-tls.ts';
import { isDue, type Leaf, TrustStore } from '../identity/trust-store.ts';
import { inTurn } from '../in-turn.ts';
import { StateFile } from '../state-file.ts';
import { type ControlParts, ControlState, type StoredControl } from './control-state.ts';
import { Snapshots } from './snapshots.ts';

const TICK_MS = 1_000;

type StoreParts = ControlParts & { readonly host: Host };

interface Opened {
	readonly directory: string;
	readonly lock: DiskLock;
	readonly file: StateFile<StoredControl>;
	readonly state: ControlState;
}

/** Keeps the state of a control plane on disk, and publishes only what is there. */
export class ControlStore implements AsyncDisposable {
	readonly state: ControlState;
	readonly snapshots: Snapshots;
	readonly trust: TrustStore;
	readonly tls: OwnTls;
	readonly #host: Host;
	readonly #opened: Opened;
	readonly #save = inTurn(() => this.#write());
	#leaf: Leaf | undefined;
	readonly #ticker: BackgroundTask;

	static async open(directory: string, parts: StoreParts): Promise<ControlStore> {
		const { disk } = parts.host;
		await disk.makeDirectory(directory);
		const lock = await disk.lock(`${directory}/lock`);
		try {
			const file = new StateFile<StoredControl>(disk, directory, 'state.json');
			const state = new ControlState(parts, await file.read());
			const store = new ControlStore(parts, { directory, lock, file, state });
			await store.#save();
			store.#ticker.start(TICK_MS);
			return store;
		} catch (error) {
			await lock.release();
			throw error;
		}
	}

	private constructor({ host, policy }: StoreParts, opened: Opened) {
		this.#host = host;
		this.#opened = opened;
		this.#ticker = new BackgroundTask({
			clock: host.clock,
			intervalMs: TICK_MS,
			run: () => this.#tick(),
		});
		this.state = opened.state;
		this.snapshots = new Snapshots(this.state.snapshot);
		this.trust = new TrustStore(policy.domain, host.clock);
		this.tls = new OwnTls(policy.domain);
	}

	/** Resolves with the result of a change when the change is on disk. */
	async saved<T>(result: T): Promise<T> {
		await this.#save();
		return result;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.#ticker.stop();
		await this.#save().finally(() => this.#opened.lock.release());
	}

	#tick(): void {
		const { clock, logs } = this.#host;
		this.state.tick();
		this.#save().catch((error: Error) => {
			const message = 'the control plane cannot store its state, so it publishes no change';
			logs.write({
				timeMs: clock.wallMs(),
				level: 'error',
				message,
				fields: { error: error.message },
			});
		});
	}

	async #write(): Promise<void> {
		const { disk, clock } = this.#host;
		const { snapshot, stored } = this.state;
		const { authorities } = snapshot;
		const nowMs = clock.wallMs();
		const isCurrent =
			this.#leaf !== undefined && !isDue(this.#leaf, nowMs) && nowMs >= this.#leaf.issuedAtMs;
		const isSame = this.tls.current.authority === authorities.join('');
		const identity = isCurrent && isSame ? undefined : this.state.ownIdentity();
		await this.#opened.file.write(stored);
		if (identity !== undefined) {
			await writeWhole(
				disk,
				this.#opened.directory,
				'authorities.pem',
				authorities.join(''),
				0o600,
			);
			this.trust.trustOnly(authorities);
			this.#leaf = this.trust.identify(identity.certificate);
			this.tls.use(identity, authorities);
		}
		this.snapshots.publish(snapshot);
	}
}
