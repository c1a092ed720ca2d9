import assert from 'node:assert/strict';
import { app, contract, type ResilientCaller, service } from 'flotilla';
import type { Subject } from '../harness/subject.ts';
import { runWithScratch } from '../load/run-with-scratch.ts';
import { startWithScratch } from '../load/scratch.ts';
import { CALLS_AT_ONCE, Next } from './next.ts';

const Caller = contract('caller', { version: 1, queries: { call: {} } });

/** The same calls through `resilient`, which has all policies but the choice of an instance. */
export function start(): Promise<Subject<number>> {
	return startWithScratch(false, async (scratch) => {
		const resilientCallers: ResilientCaller[] = [];
		const caller = service(Caller, ({ resilient }) => {
			resilientCallers.push(resilient('next', { retries: 2 }), resilient('away'));
			return { queries: { call: () => {} } };
		});
		const fleet = await runWithScratch(app('bench', [caller]), scratch);
		const [resilient, unavailable] = resilientCallers as [ResilientCaller, ResilientCaller];
		const next = new Next();
		return {
			operationsAtOnce: CALLS_AT_ONCE,
			operate: async (n) => {
				let response = n;
				for (let count = 0; count < CALLS_AT_ONCE; count++) {
					const before = response;
					response = await resilient.run(() => next.respond(before));
				}
				return response;
			},
			isRight: (n, response) => response === n + CALLS_AT_ONCE,
			handlerRuns: () => next.runs,
			prove: async () => {
				const fail = (): Promise<never> =>
					unavailable.run(() => Promise.reject(new Error('it is unavailable')));
				for (let count = 0; count < 20; count++) await assert.rejects(fail(), /it is unavailable/);
				await assert.rejects(fail(), { code: 'FLOTILLA_UNAVAILABLE' });
			},
			close: () => fleet.close(),
		};
	});
}
