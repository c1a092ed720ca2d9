import {
	decodeClaim,
	encodeClaim,
	type LockClaim,
	type LockPlace,
	type LockQueues,
	type LockTicket,
	type QueuedClaim,
} from 'flotilla/engine';
import { defaultLimits, hostLimits } from 'flotilla/internal';
import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';

/**
 * ZooKeeper's own recipe (https://zookeeper.apache.org/doc/current/recipes.html#sc_recipes_Locks): each claim is an
 * ephemeral sequential node, and a waiter watches only the node before its own. The token is the zxid of the node, because
 * sequence numbers start again below a new parent.
 */
export function zooKeeperLocks(sessions: Sessions, root: string): LockQueues {
	return {
		// The underscore makes a valid node of the name `..`, too.
		ticket: (claim) =>
			new ZooKeeperTicket(sessions, `${root}/_${encodeURIComponent(claim.name)}`, claim),
		async list() {
			const session = sessions.lasting(defaultLimits.lockTtlMs);
			const locks = await session.children(root);
			return (await Promise.all(locks.map((lock) => claimsOf(session, `${root}/${lock}`)))).flat();
		},
		close: async () => sessions.close(),
	};
}

async function claimsOf(session: Session, lock: string): Promise<readonly QueuedClaim[]> {
	const children = await session.children(lock);
	// A holder that died has left the parent behind.
	if (children.length === 0) await session.remove(lock);
	const nodes = await Promise.all(children.map((child) => session.read(`${lock}/${child}`)));
	return nodes
		.filter((node) => node !== undefined)
		.map(({ data, zxid }) => ({ ...decodeClaim(data.toString()), token: zxid }));
}

class ZooKeeperTicket implements LockTicket {
	readonly #sessions: Sessions;
	readonly #lock: string;
	readonly #claim: LockClaim;
	readonly #data: Buffer;
	#used: Session | undefined;
	#node = '';
	#removal: NodeJS.Timeout | undefined;
	#isReleased = false;

	constructor(sessions: Sessions, lock: string, claim: LockClaim) {
		this.#sessions = sessions;
		this.#lock = lock;
		this.#claim = claim;
		this.#data = Buffer.from(encodeClaim(claim));
	}

	get #session(): Session {
		this.#used ??= this.#sessions.lasting(this.#claim.ttlMs);
		return this.#used;
	}

	async take(): Promise<LockPlace> {
		this.#node = await this.#session.append(this.#lock, `${this.#claim.id}_`, this.#data);
		this.#releaseIn(this.#claim.ttlMs);
		const [node, ahead] = await Promise.all([this.#session.read(this.#node), this.#ahead()]);
		if (node === undefined) throw expired();
		return { token: node.zxid, ahead: ahead.length, ttlMs: this.#session.timeoutMs };
	}

	async wait(signal: AbortSignal): Promise<void> {
		for (;;) {
			const previous = (await this.#ahead()).at(-1);
			if (previous === undefined) return;
			await this.#session.deletion(previous, signal);
		}
	}

	/** Writes, because a server that is cut off from its leader still serves reads. */
	async renew(): Promise<boolean> {
		const exists = !this.#session.hasEnded && (await this.#session.write(this.#node, this.#data));
		if (!exists || this.#isReleased) return false;
		this.#releaseIn(this.#claim.ttlMs);
		return true;
	}

	async release(): Promise<void> {
		this.#isReleased = true;
		clearTimeout(this.#removal);
		const session = this.#session;
		if (session.hasEnded) return;
		try {
			const node = this.#node || (await this.#findNode());
			await Promise.all([node && session.remove(node), session.remove(this.#lock)]);
		} catch (error) {
			this.#releaseIn(hostLimits.lockPollIntervalMs);
			throw error;
		}
	}

	/** The session outlives a claim that its process no longer renews, so the process must delete the node. */
	#releaseIn(delayMs: number): void {
		clearTimeout(this.#removal);
		this.#removal = setTimeout(() => this.release().catch(() => {}), delayMs).unref();
	}

	/** The response to the create request was lost. A write comes first, so that this server has caught up with its leader. */
	async #findNode(): Promise<string | undefined> {
		await this.#session.remove(this.#lock);
		return (await this.#queue()).find((node) => node.includes(this.#claim.id));
	}

	async #ahead(): Promise<readonly string[]> {
		const queue = await this.#queue();
		if (!queue.includes(this.#node)) throw expired();
		return queue.slice(0, queue.indexOf(this.#node));
	}

	async #queue(): Promise<readonly string[]> {
		const sequenceOf = (child: string): number => Number(child.split('_')[1]);
		return (await this.#session.children(this.#lock))
			.toSorted((one, other) => sequenceOf(one) - sequenceOf(other))
			.map((child) => `${this.#lock}/${child}`);
	}
}

function expired(): Error {
	return new Error('The node of the claim has expired on ZooKeeper.');
}
