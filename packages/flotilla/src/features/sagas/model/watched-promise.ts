type Callback = ((value: never) => unknown) | null | undefined;

/** A call of `then`. */
interface Subscription {
	readonly derived: WatchedPromise<unknown>;
	hasLost: boolean;
}

/** The subscriptions of combinators in one attempt, by their callbacks. */
export type Races = WeakMap<object, Subscription[]>;

/**
 * A promise that knows whether the code of a saga still awaits it. It relies on two rules of ECMAScript:
 *
 * - `await` reads `constructor` and calls nothing. A combinator reads it too, and then calls `then`.
 * - `Promise.race` and `Promise.any` give all their promises the same callback, and ignore each call after the first. So does
 *   `Promise.all` for rejections.
 *
 * It is a subclass because a `then` on an instance of `Promise` would make V8 leave its fast paths in the whole process.
 */
export class WatchedPromise<T> extends Promise<T> {
	#races: Races = new WeakMap();
	#subscriptions: Subscription[] = [];
	#awaits = 0;
	#wasJustRead = false;
	#isDeriving = false;

	/** Its rejection is never unhandled, because a saga may leave a step without awaiting it. */
	static pending<T>(races: Races): PromiseWithResolvers<T> & { promise: WatchedPromise<T> } {
		const resolvers = WatchedPromise.withResolvers<T>();
		const promise = resolvers.promise as WatchedPromise<T>;
		promise.catch(() => {});
		promise.#subscriptions = [];
		promise.#races = races;
		return { ...resolvers, promise };
	}

	/** Whether any code would get its result. */
	get isAwaited(): boolean {
		return (
			this.#awaits > 0 ||
			this.#subscriptions.some(({ hasLost, derived }) => !hasLost && !derived.hasLost)
		);
	}

	/** Whether only races have awaited it, and others have won them. The code may await it again. */
	get hasLost(): boolean {
		return this.#subscriptions.length > 0 && !this.isAwaited;
	}

	// biome-ignore lint/complexity/useLiteralKeys: a class cannot have a getter with the plain name.
	override get ['constructor'](): PromiseConstructor {
		if (this.#isDeriving) return WatchedPromise;
		this.#awaits++;
		this.#wasJustRead = true;
		return Promise;
	}

	// biome-ignore lint/suspicious/noThenProperty: it is a promise.
	override then<Fulfilled = T, Rejected = never>(
		onFulfilled?: ((value: T) => Fulfilled | PromiseLike<Fulfilled>) | null,
		onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
	): Promise<Fulfilled | Rejected> {
		const isCombined = this.#wasJustRead;
		this.#wasJustRead = false;
		if (isCombined) this.#awaits--;
		this.#isDeriving = true;
		const derived = (
			isCombined
				? super.then(this.#deciding(onFulfilled), this.#deciding(onRejected))
				: super.then(onFulfilled, onRejected)
		) as WatchedPromise<Fulfilled | Rejected>;
		this.#isDeriving = false;
		derived.#races = this.#races;
		const subscription = { derived, hasLost: false };
		this.#subscriptions.push(subscription);
		for (const callback of isCombined ? [onFulfilled, onRejected] : []) {
			if (typeof callback !== 'function') continue;
			const rivals = this.#races.get(callback) ?? [];
			rivals.push(subscription);
			this.#races.set(callback, rivals);
		}
		return derived;
	}

	/** Wraps the callback of a combinator, whose first call ends the race. */
	#deciding<C extends Callback>(callback: C): C {
		if (typeof callback !== 'function') return callback;
		return ((value: never) => {
			for (const subscription of this.#races.get(callback) ?? []) subscription.hasLost = true;
			this.#races.delete(callback);
			return callback(value);
		}) as C;
	}
}
