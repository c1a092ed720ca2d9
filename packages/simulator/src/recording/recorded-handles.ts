import type { Contract, Service } from 'flotilla';
import { mapped } from '../kernel/collections.ts';
import { captureCallSite } from './call-site.ts';
import type { Members, Method } from './members.ts';
import type { Recording } from './recording.ts';
import {
	type Action,
	CANCELS,
	COMPENSATED,
	type HandlerRun,
	type LockRequest,
	SIGNALS,
	WAITS,
} from './records.ts';
import { watchBindings } from './watch-bindings.ts';

/** Wraps the clients, the transactions and the sagas of a service, so that their use is recorded as actions. */
export class RecordedHandles {
	readonly #service: Service;
	readonly #recording: Recording;

	constructor(service: Service, recording: Recording) {
		this.#service = service;
		this.#recording = recording;
	}

	clients(clients: Members): Members {
		return this.#byNeed(clients, (client, contract) => ({
			...this.#operations('call', client, contract),
			try: this.#operations('call', client.try as Members, contract),
		}));
	}

	/** Changes the handle itself, because query libraries recognise it by identity. */
	transaction(t: Members): Members {
		const { contract } = this.#service;
		watchBindings(t, this.#recording);
		const { emit, enqueue, cancelJob, startSaga, signal, cancelSaga } = t as Record<
			string,
			Members | undefined
		>;
		const emitter = (name: string, method: unknown) =>
			this.#acting({ kind: 'emit', target: contract.events.get(name)?.address ?? name }, method);
		const enqueuers = (members: Members, needed: Contract) =>
			this.#operations('enqueue', members, needed);
		return Object.assign(t, {
			...(emit && { emit: mapped(emit, emitter) }),
			...(enqueue && { enqueue: this.#byNeed(enqueue, enqueuers) }),
			...(cancelJob && {
				cancelJob: this.#byNeed(cancelJob, (members, needed) => this.#cancellers(members, needed)),
			}),
			...(startSaga && { startSaga: this.#operations('start saga', startSaga, contract) }),
			...(signal && { signal: this.#acting({ kind: 'other', target: SIGNALS }, signal) }),
			...(cancelSaga && {
				cancelSaga: this.#acting({ kind: 'other', target: CANCELS }, cancelSaga),
			}),
		});
	}

	/** @param attempt The run of the saga's handler. */
	saga(s: Members, attempt: HandlerRun): Members {
		return {
			...s,
			step: this.#step(s.step as Method, attempt, (handle) => handle),
			tx: this.#step(s.tx as Method, attempt, (t) => this.transaction(t)),
			child: mapped(s.child as Members, (name, start) =>
				this.#child(name, start as Method, attempt),
			),
			continueAsNew: this.#acting({ kind: 'start saga', target: attempt.address }, s.continueAsNew),
			sleep: this.#acting({ kind: 'wait', target: 'sleeps' }, s.sleep),
			wait: this.#acting({ kind: 'wait', target: WAITS }, s.wait, (name, _schema, options) => [
				name,
				options,
			]),
			waitForAny: this.#acting(
				{ kind: 'wait', target: WAITS },
				s.waitForAny,
				(schemas, options) => [Object.keys(schemas ?? {}), options],
			),
		};
	}

	lock(acquire: Method): Method {
		return (name, ...rest) => {
			const { run } = this.#recording.scope;
			if (run === undefined) return acquire(name, ...rest);
			const request: LockRequest = { name: String(name), site: captureCallSite() };
			run.locks ??= [];
			run.locks.push(request);
			return this.#recording.ending(request, () => acquire(name, ...rest));
		};
	}

	#cancellers(members: Members, contract: Contract): Members {
		return mapped(members, (name, cancel) => (jobKey: unknown, options: unknown) => {
			const { run } = this.#recording.scope;
			const target = contract.operations.get(name)?.address ?? name;
			if (run !== undefined) {
				const given = { kind: 'other', target, input: undefined, options: { jobKey } } as const;
				run.cancelledJobs ??= [];
				run.cancelledJobs.push(this.#recording.actionOf(run, given));
			}
			return (cancel as Method)(jobKey, options);
		});
	}

	#child(command: string, start: Method, attempt: HandlerRun): Method {
		const target = this.#service.contract.operations.get(command)?.address ?? command;
		return (name, input, options) => {
			attempt.children ??= [];
			attempt.children.push(
				this.#recording.actionOf(attempt, { kind: 'start saga', target, input, options }),
			);
			return start(name, input, options);
		};
	}

	#step(begin: Method, attempt: HandlerRun, withHandle: (handle: Members) => Members): Method {
		const recording = this.#recording;
		const counts = new Map<unknown, number>();
		return (name, work, options) => {
			const count = (counts.get(name) ?? 0) + 1;
			counts.set(name, count);
			const { compensate, compensateWith = compensate, retry } = (options ?? {}) as Members;
			const hasRetryPolicy = retry !== undefined;
			const step = {
				kind: 'step',
				target: String(name),
				input: undefined,
				hasRetryPolicy,
			} as const;
			const cause = recording.act({ ...step, options: compensateWith && COMPENSATED });
			const part = (words: string, handler: () => unknown): unknown => {
				const { address, service, machine, traceId, principal } = attempt;
				const common = { address, service, machine, traceId, principal, input: undefined, cause };
				const key = `${attempt.key} ${words} ${count}`;
				return recording.run(
					{ ...common, kind: 'step', name: `${address} ${words}`, key },
					handler,
				);
			};
			const compensating = (result: unknown, handle: Members) =>
				part(`in the compensation of '${name}'`, () =>
					(compensate as Method)(result, withHandle(handle)),
				);
			return begin(
				name,
				withTextOf(work, (handle: Members) =>
					part(`in step '${name}'`, () => (work as Method)(withHandle(handle))),
				),
				typeof compensate === 'function'
					? { ...(options as object), compensate: compensating }
					: options,
			);
		};
	}

	#byNeed(members: Members, wrap: (member: Members, contract: Contract) => Members): Members {
		return mapped(members, (need, member) => {
			const contract = this.#service.needs[need];
			return contract === undefined ? member : wrap(member as Members, contract);
		});
	}

	#operations(kind: Action['kind'], members: Members, contract: Contract): Members {
		return mapped(members, (name, method) => {
			const operation = contract.operations.get(name);
			if (operation === undefined) return method;
			const isQuery = operation.kind === 'query';
			return this.#acting({ kind, target: operation.address, isQuery }, method);
		});
	}

	/** @param recorded Returns the input and the options of the action, if they are not the first two arguments. */
	#acting(
		what: Pick<Action, 'kind' | 'target' | 'isQuery'>,
		method: unknown,
		recorded?: (...values: readonly unknown[]) => readonly unknown[],
	): Method {
		return (...values) => {
			const [input, options, data] = recorded?.(...values) ?? values;
			const perform = () => (method as Method)(...values);
			const action = this.#recording.act({ ...what, input, options, data });
			if (action === undefined) return perform();
			return this.#recording.ending(action, perform);
		};
	}
}

/** Gives a wrapper the text of the code that it wraps, by which the platform tells the versions of a saga apart. */
export function withTextOf<Wrapper extends object>(code: unknown, wrapper: Wrapper): Wrapper {
	return Object.assign(wrapper, { toString: () => String(code) });
}
