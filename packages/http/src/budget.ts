import { InFlight } from 'flotilla/internal';

/** The names under which a client is charged. */
export interface Client {
	readonly address: string;
	/** Absent for a guest. All guests of one address count as one principal. */
	readonly principal?: string | undefined;
	readonly tenant?: string | undefined;
}

export interface BudgetOptions {
	/** The most that one address or principal may hold, however much is free. Default: no further limit. */
	readonly shareMax?: number;
	/** Whether a client without room displaces its oldest claim, or that of an equal client. Default: `false`. */
	readonly displacesOldest?: boolean;
}

/** The user of a claim that can be taken away. */
export interface Holder {
	/** Whether it can give up the claim now. Default: always. */
	isRevocable?(): boolean;
	/** Frees the resource. The claim has been released already. */
	revoke(): void;
}

/** A part of a budget. */
export interface Claim {
	/** Changes the amount. Returns `false` and keeps the old amount if there is no room, or the claim was released. */
	resize(amount: number): boolean;
	/** Gives the amount back. Further calls do nothing. */
	release(): void;
}

/** The sum of the claims of one address, principal or tenant. */
interface Account {
	held: number;
	claims: number;
	/** How many times the free amount it may hold. */
	readonly weight: number;
}

/** A tenant has many users, so one of them must not be able to fill its share. */
const TENANT_WEIGHT = 3;
/** A claim is revoked only for a client that holds less than half as much, so two heavy clients do not take turns. */
const REVOCATION_RATIO = 2;
const IDLE_ACCOUNTS_MIN = 1_024;

/**
 * Divides a limited resource, such as memory or connections, fairly among clients. It has no clock and does no I/O.
 *
 * - Each claim is charged to an address, a principal and a tenant, and needs room in all three shares.
 * - A share is as large as the amount that is still free (dynamic thresholds: Choudhury and Hahne, 1998). So one client
 *   gets half of the budget, and a second one half of the rest. A tenant gets three quarters. The first claim of a client
 *   may take all that is free.
 * - A client without room takes it from the heaviest client, if that one holds more than twice as much (longest queue
 *   drop). So a newcomer finds room until there are as many clients as units.
 */
export class Budget {
	readonly #ledger: Ledger;
	readonly #addresses = new Accounts(1);
	readonly #guests = new Accounts(1);
	readonly #principals = new Accounts(1);
	readonly #tenants = new Accounts(TENANT_WEIGHT);

	/** @param capacity The amount of all claims together, 0 or more. */
	constructor(capacity: number, options: BudgetOptions = {}) {
		this.#ledger = new Ledger(capacity, options);
	}

	/** The amount that no claim holds. */
	get free(): number {
		return this.#ledger.free;
	}

	/**
	 * Claims an amount, 0 or more. Returns `undefined` if the client has no room for it.
	 *
	 * @param holder Without one, the claim is never revoked.
	 */
	take(client: Client, amount: number, holder?: Holder): Claim | undefined {
		const claim = new Entry(this.#ledger, this.#accountsOf(client), holder);
		if (claim.resize(amount)) return claim;
		claim.release();
		return undefined;
	}

	/** Whether `take` would succeed without revoking a claim. */
	hasRoom(client: Client, amount: number): boolean {
		return this.#ledger.fits({ accounts: this.#accountsOf(client), amount: 0 }, amount);
	}

	#accountsOf({ address, principal, tenant }: Client): readonly Account[] {
		const ofAddress = this.#addresses.of(address);
		const own = principal === undefined ? this.#guests.of(address) : this.#principals.of(principal);
		return tenant === undefined ? [ofAddress, own] : [ofAddress, own, this.#tenants.of(tenant)];
	}
}

/** Accounts by name. Idle ones stay for a while, so that a request neither adds an entry nor deletes one. */
class Accounts {
	readonly #weight: number;
	#byName = new Map<string, Account>();
	#sweepAtSize = IDLE_ACCOUNTS_MIN;

	constructor(weight: number) {
		this.#weight = weight;
	}

	of(name: string): Account {
		let account = this.#byName.get(name);
		if (account === undefined) {
			if (this.#byName.size >= this.#sweepAtSize) this.#sweep();
			account = { held: 0, claims: 0, weight: this.#weight };
			this.#byName.set(name, account);
		}
		return account;
	}

	#sweep(): void {
		this.#byName = new Map([...this.#byName].filter(([, { claims }]) => claims > 0));
		this.#sweepAtSize = IDLE_ACCOUNTS_MIN + 2 * this.#byName.size;
	}
}

class Entry implements Claim {
	readonly #ledger: Ledger;
	readonly accounts: readonly Account[];
	readonly holder: Holder | undefined;
	amount = 0;
	#isReleased = false;

	constructor(ledger: Ledger, accounts: readonly Account[], holder: Holder | undefined) {
		this.#ledger = ledger;
		this.accounts = accounts;
		this.holder = holder;
		for (const account of accounts) account.claims++;
		if (holder !== undefined) ledger.revocable.add(this);
	}

	resize(amount: number): boolean {
		if (this.#isReleased) return false;
		if (amount > this.amount && !this.#ledger.makeRoom(this, amount)) return false;
		// The holder of a revoked claim may have released this one.
		if (this.#isReleased) return false;
		this.#book(amount);
		return true;
	}

	release(): void {
		if (this.#isReleased) return;
		this.#isReleased = true;
		this.#book(0);
		for (const account of this.accounts) account.claims--;
		if (this.holder !== undefined) this.#ledger.revocable.delete(this);
	}

	#book(amount: number): void {
		const more = amount - this.amount;
		for (const account of this.accounts) account.held += more;
		this.#ledger.free -= more;
		this.amount = amount;
	}
}

/** Decides whether a claim may grow, and which claims go for it. */
class Ledger {
	free: number;
	/** The claims that have a holder, oldest first. */
	readonly revocable = new InFlight<Entry>();
	readonly #capacity: number;
	readonly #shareMax: number;
	readonly #displacesOldest: boolean;

	constructor(capacity: number, { shareMax = Infinity, displacesOldest = false }: BudgetOptions) {
		this.free = capacity;
		this.#capacity = capacity;
		this.#shareMax = shareMax;
		this.#displacesOldest = displacesOldest;
	}

	makeRoom(claim: Entry, amount: number): boolean {
		if (amount > this.#capacity) return false;
		if (this.fits(claim, amount)) return true;
		const heaviestFirst = this.revocable
			.values()
			.filter((other) => this.#givesWay(other, claim, amount))
			.map((other) => ({ other, load: loadBeside(other, claim, 0) }))
			.sort((a, b) => b.load - a.load);
		for (const { other } of heaviestFirst) {
			// Its client may have become light by now.
			if (!this.#givesWay(other, claim, amount)) continue;
			other.release();
			other.holder?.revoke();
			if (this.fits(claim, amount)) return true;
		}
		return false;
	}

	fits(claim: Pick<Entry, 'accounts' | 'amount'>, amount: number): boolean {
		const free = this.free + claim.amount;
		if (amount > free) return false;
		for (const { held, weight } of claim.accounts) {
			if (held - claim.amount + amount > weight * Math.min(free, this.#shareMax)) return false;
		}
		return true;
	}

	/** Whether another claim has to go, so that this one can grow. */
	#givesWay(other: Entry, claim: Entry, amount: number): boolean {
		if (other === claim || other.amount === 0) return false;
		const load = loadBeside(other, claim, 0);
		const isHeavier = this.#displacesOldest
			? load >= loadBeside(claim, other, 0)
			: load > REVOCATION_RATIO * loadBeside(claim, other, amount - claim.amount);
		return isHeavier && other.holder?.isRevocable?.() !== false;
	}
}

/**
 * The fullest account of a claim, with `more` added. Accounts that it shares with the other claim say nothing about which of
 * the two is heavier: two users of one tenant, or behind one address, are compared by their own.
 */
function loadBeside(claim: Entry, other: Entry, more: number): number {
	let load = 0;
	for (const account of claim.accounts) {
		if (other.accounts.includes(account)) continue;
		load = Math.max(load, (account.held + more) / account.weight);
	}
	return load;
}
