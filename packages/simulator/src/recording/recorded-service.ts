import type { App, Contract, Service } from 'flotilla';
import {
	type currentContext,
	identityOf,
	lastingAddress,
	type Operation,
	type WorkOrigin,
} from 'flotilla/internal';
import type { Projection } from 'flotilla/projections';
import { mapped } from '../kernel/collections.ts';
import { captureCallSite } from './call-site.ts';
import type { Members, Method } from './members.ts';
import { RecordedHandles, withTextOf } from './recorded-handles.ts';
import { type Open, recordedRead } from './recorded-read.ts';
import { recordedStream } from './recorded-stream.ts';
import type { Recording } from './recording.ts';
import { watchBindings } from './watch-bindings.ts';
import { type Handler, withHandlers } from './with-handlers.ts';

type Implementation = ReturnType<Service['implement']>;

/** The members of the platform's call that identify it. */
interface Call {
	readonly input: unknown;
	readonly hasNewKey: boolean;
	readonly idempotencyKey: string;
	readonly origin: WorkOrigin;
	readonly command?: { readonly isJournaled: boolean } | undefined;
	readonly id: string;
	readonly signal: AbortSignal;
}

/** The process in which an app runs. */
export interface RecordedProcess {
	readonly recording: Recording;
	readonly machine: string;
	/** `currentContext` of the process's copy of the platform. */
	readonly currentContext: typeof currentContext;
	/** Gets the code of each attempt of a saga, also while the recording is off. Returns a wrapper for its handle. */
	readonly onSaga: (operation: Operation, code: unknown) => (s: Members) => Members;
}

/** Wraps an app so that its handlers and their actions report to a recording, while that is on. */
export function recordedApp(app: App, process: RecordedProcess): App {
	const services = app.services.map((service) => {
		const recorded = new RecordedService(service, process);
		const implement = (environment: never) => recorded.implement(environment);
		const projections = service.projections?.map((one) =>
			recordedProjection(one as Projection, process.recording),
		);
		return withHandlers({ ...service, implement, projections }, (operation, handler) =>
			recorded.handler(operation, handler),
		);
	});
	return { ...app, services };
}

function recordedProjection(projection: Projection, recording: Recording): Projection {
	const handlers = new Map(projection.handlers);
	for (const [address, { type, apply }] of handlers) {
		const recorded: typeof apply = (input, event) =>
			recording.project({ projection: projection.name, address, id: event.id, input }, () =>
				apply(input, event),
			);
		handlers.set(address, { type, apply: recorded });
	}
	return { ...projection, handlers };
}

class RecordedService {
	readonly #service: Service;
	readonly #process: RecordedProcess;
	readonly #recording: Recording;
	readonly #handles: RecordedHandles;

	constructor(service: Service, process: RecordedProcess) {
		this.#service = service;
		this.#process = process;
		this.#recording = process.recording;
		this.#handles = new RecordedHandles(service, process.recording);
	}

	implement(environment: Members): Implementation {
		const implementation = this.#service.implement(this.#environment(environment) as never);
		const { on, start, stop } = implementation;
		const { elect } = implementation as { readonly elect?: Members };
		const { name } = this.#service.contract;
		return {
			...implementation,
			...(start && { start: this.#background(startNameOf(name), start) }),
			...(stop && { stop: this.#background(`the stop of ${name}`, stop) }),
			...(elect && {
				elect: mapped(elect, (role, lead) =>
					this.#background(`${name} as leader of ${role}`, lead),
				),
			}),
			...(on && { on: mapped(on, (need, events) => events && this.#subscribers(need, events)) }),
		} as Implementation;
	}

	/** Changes the environment itself, whose getters explain the members that it lacks. */
	#environment(environment: Members): Members {
		const recording = this.#recording;
		const { tx, read, saga, call } = environment;
		const lock = Object.getOwnPropertyDescriptor(environment, 'lock')?.value;
		const opening =
			(open: unknown, withHandle: (t: Members) => Members) =>
			(work: (t: Members) => unknown, options: unknown) => {
				const begin = open as Open;
				if (!recording.isOn) return begin(work, options);
				const scope = { ...recording.scope, site: captureCallSite() };
				const { run } = scope;
				if (run !== undefined && open === tx) run.pendingSite = scope.site;
				const perform = (t: Members): unknown => {
					if (run?.pendingSite === scope.site) run.pendingSite = undefined;
					return work(withHandle(t));
				};
				return recording.within(scope, () => begin(perform, options));
			};
		return Object.assign(environment, {
			...(typeof lock === 'function' && { lock: this.#handles.lock(lock) }),
			call: this.#handles.clients(call as Members),
			tx: opening(tx, (t) => this.#handles.transaction(t)),
			read: opening(recordedRead(read as Open, recording), (t) => watchBindings(t, recording)),
			saga: (work: (s: Members) => unknown) => {
				const { operation } = (this.#process.currentContext() ?? {}) as { operation?: Operation };
				const watched = operation && this.#process.onSaga(operation, work);
				const { run } = recording.scope;
				if (run !== undefined && !run.isSaga) run.isDelegated = true;
				const recorded = (given: Members): unknown => {
					const s = watched?.(given) ?? given;
					return work(run === undefined ? s : this.#handles.saga(s, run));
				};
				return (saga as (work: (s: Members) => unknown) => unknown)(withTextOf(work, recorded));
			},
		});
	}

	handler(operation: Operation, handler: Handler): Handler {
		const { address, kind, streaming } = operation;
		return (input, call: Call) => {
			if (!this.#recording.isOn) return handler(input, call as never);
			const common = this.#common(address, call.input);
			const caller = common.principal && identityOf(common.principal);
			// Reading a key that the caller has not sent would draw one.
			const isSaga = call.command?.isJournaled === true;
			const saga = isSaga ? call.origin.holder : undefined;
			const key = saga ?? (call.hasNewKey ? call.id : keyOf(address, caller, call.idempotencyKey));
			const isOfStep = !call.hasNewKey && call.origin.kind === 'step';
			const run = { ...common, kind, name: address, key, operation, handler, call, isOfStep };
			const work = () => handler(input, call as never);
			return this.#recording.run({ ...run, isSaga }, () =>
				streaming ? recordedStream(work, this.#recording) : work(),
			);
		};
	}

	#subscribers(need: string, events: Members): Members {
		const contract: Contract | undefined = this.#service.needs[need];
		return mapped(events, (event, given) => {
			const type = contract?.events.get(event);
			if (type === undefined) return given;
			const { address, reach } = type;
			const { name } = this.#service.contract;
			if (reach !== 'durable')
				return withSubscriber(given, (handler) =>
					this.#background(`${name} on ${address}`, handler, address),
				);
			const { subscribers } = this.#recording;
			subscribers.getOrInsertComputed(address, () => new Set()).add(name);
			return withSubscriber(given, (handler) => this.#subscriber(address, handler));
		});
	}

	#subscriber(address: string, handler: Handler): Handler {
		const name = `${this.#service.contract.name} on ${address}`;
		return (data, delivery: { readonly id: string; readonly t: Members }) => {
			if (!this.#recording.isOn) return handler(data, delivery as never);
			this.#handles.transaction(delivery.t);
			const key = `${name} ${delivery.id}`;
			const common = this.#common(address, data);
			const run = { ...common, kind: 'subscriber', name, key, subscriber: handler } as const;
			return this.#recording.run(run, () => handler(data, delivery as never));
		};
	}

	/**
	 * Gives a function a side run, also while the recording is off: a leader begins before the workload does.
	 *
	 * @param name As the platform reports it in a crash.
	 * @param event The address of the event whose data the function takes.
	 */
	#background(name: string, work: unknown, event?: string): unknown {
		if (typeof work !== 'function') return work;
		return (...values: readonly unknown[]) => {
			const common = this.#common(event ?? name, event && values[0]);
			const run = this.#recording.runOf({ ...common, kind: 'background', name, key: name });
			return this.#recording.withinSideRun(run, () => (work as Method)(...values));
		};
	}

	#common(address: string, input: unknown) {
		const { machine, currentContext } = this.#process;
		const context = currentContext();
		const traceId = context?.trace.traceId ?? '';
		const cause = this.#recording.causeOf(traceId, address, input);
		const service = this.#service.contract.name;
		return { address, service, machine, traceId, input, principal: context?.principal, cause };
	}
}

/** Wraps the handler of a subscription. An invalid one stays, for the platform to reject. */
function withSubscriber(given: unknown, wrap: (handler: Handler) => unknown): unknown {
	if (typeof given === 'function') return wrap(given as Handler);
	const { handler } = (given ?? {}) as { readonly handler?: unknown };
	if (typeof handler !== 'function') return given;
	return { ...(given as object), handler: wrap(handler as Handler) };
}

/** The `name` of the run of a service's `start`. */
export function startNameOf(service: string): string {
	return `the start of ${service}`;
}

/** The `key` of the runs of a command that came with an idempotency key. @param caller See `identityOf`. */
export function keyOf(address: string, caller: string | undefined, idempotencyKey: string): string {
	return `${lastingAddress(address)} ${caller} ${idempotencyKey}`;
}
