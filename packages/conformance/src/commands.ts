import assert from 'node:assert/strict';
import { z } from 'zod';
import type { Register } from './engine-under-test.ts';
import { record, withTestService, write } from './test-service.ts';

const unavailable = { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' };
const commitUnknown = { code: 'FLOTILLA_COMMIT_UNKNOWN', effect: 'unknown' };
const key = { idempotencyKey: 'k' };
const Count = z.object({ n: z.int() });

/** Tests commands and their transactions. */
export function commands(scenario: Register): void {
	commits(scenario);
	rejections(scenario);
	contradictions(scenario);
	misuse(scenario);
	withoutTransaction(scenario);
}

function commits(scenario: Register): void {
	scenario('state, event and response of a command commit together', (engine) =>
		withTestService(
			engine,
			(input, _call, environment) => record(environment, input),
			async ({ act, ids, deliveredEvents }) => {
				assert.deepEqual(await act({ id: 'a' }), { id: 'a', run: 1 });
				assert.deepEqual(await ids(), ['a']);
				assert.deepEqual(await deliveredEvents(), ['a']);
			},
		),
	);

	scenario('a rejected commit changes nothing, and the same key runs again', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			(input, _call, environment) => record(environment, input, ++runs),
			async ({ act, failure, faults, ids, deliveredEvents }) => {
				faults.fail('tested', 'rejected');
				assert.deepEqual(await failure({ id: 'a' }, key), unavailable);
				assert.deepEqual(await ids(), []);
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 2 });
				assert.deepEqual(await deliveredEvents(), ['a']);
			},
		);
	});

	scenario(
		'after a commit whose response was lost, the same key gets the response',
		async (engine) => {
			let runs = 0;
			await withTestService(
				engine,
				(input, _call, environment) => record(environment, input, ++runs),
				async ({ act, failure, faults, ids, deliveredEvents }) => {
					faults.fail('tested', 'lost after commit');
					assert.deepEqual(await failure({ id: 'a' }, key), commitUnknown);
					assert.deepEqual(await ids(), ['a']);
					assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
					assert.equal(runs, 1);
					assert.deepEqual(await deliveredEvents(), ['a']);
				},
			);
		},
	);

	scenario('a commit that never arrived takes effect with the retry', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			(input, _call, environment) => record(environment, input, ++runs),
			async ({ act, failure, faults, deliveredEvents }) => {
				faults.fail('tested', 'lost before commit', 'lost before commit');
				assert.deepEqual(await failure({ id: 'a' }, key), commitUnknown);
				assert.deepEqual(await failure({ id: 'a' }, key), commitUnknown);
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 3 });
				assert.deepEqual(await deliveredEvents(), ['a']);
			},
		);
	});
}

function rejections(scenario: Register): void {
	scenario('a declared error rolls back rows and events, and is recorded', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			(input, { errors }, { tx }) =>
				tx(async (t) => {
					runs += 1;
					await write(t, input);
					throw errors.rejected({ id: input.id });
				}),
			async ({ failure, ids, deliveredEvents }) => {
				const rejected = { code: 'rejected', effect: 'none' };
				assert.deepEqual(await failure({ id: 'a' }, key), rejected);
				assert.deepEqual(await failure({ id: 'a' }, key), rejected);
				assert.equal(runs, 1);
				assert.deepEqual(await ids(), []);
				assert.deepEqual(await deliveredEvents(), []);
			},
		);
	});

	scenario('a declared error outside of the transaction is recorded, too', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			async ({ id }, { errors }) => {
				runs += 1;
				throw errors.rejected({ id });
			},
			async ({ failure }) => {
				for (let time = 0; time < 2; time++) {
					assert.equal((await failure({ id: 'a' }, key)).code, 'rejected');
				}
				assert.equal(runs, 1);
			},
		);
	});

	scenario('a bug rolls back and is not recorded: a retry runs again', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			(input, _call, { tx }) =>
				tx(async (t) => {
					const result = await write(t, input, ++runs);
					if (runs === 1) throw new TypeError('a bug');
					return result;
				}),
			async ({ act, failure, ids, deliveredEvents }) => {
				const failed = { code: 'FLOTILLA_HANDLER_FAILED', effect: 'none' };
				assert.deepEqual(await failure({ id: 'a' }, key), failed);
				assert.deepEqual(await ids(), []);
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 2 });
				assert.deepEqual(await deliveredEvents(), ['a']);
			},
		);
	});

	scenario('a response that does not match its schema rolls back', async (engine) => {
		await withTestService(
			engine,
			(input, _call, { tx }) =>
				tx(async (t) => ({ ...(await write(t, input)), run: 'many' as never })),
			async ({ failure, ids, deliveredEvents }) => {
				const invalid = await failure({ id: 'a' }, key);
				assert.equal(invalid.effect, 'none');
				assert.deepEqual(await ids(), []);
				assert.deepEqual(await deliveredEvents(), []);
			},
		);
	});

	scenario(
		'a handler that ignores a failed transaction responds without its effects',
		async (engine) => {
			let runs = 0;
			await withTestService(
				engine,
				async (input, _call, { tx }) => {
					runs += 1;
					await tx(async (t) => {
						await write(t, input);
						await write(t, input);
					}).catch(() => {});
					return { id: input.id, run: runs };
				},
				async ({ act, ids, deliveredEvents }) => {
					assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
					assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
					assert.deepEqual(await ids(), []);
					assert.deepEqual(await deliveredEvents(), []);
				},
			);
		},
	);

	scenario('after a failed transaction the handler may try another', async (engine) => {
		await withTestService(
			engine,
			async (input, _call, environment) => {
				await environment
					.tx(async () => {
						throw new Error('not this way');
					})
					.catch(() => {});
				return record(environment, input);
			},
			async ({ act, ids }) => {
				assert.deepEqual(await act({ id: 'a' }), { id: 'a', run: 1 });
				assert.deepEqual(await ids(), ['a']);
			},
		);
	});
}

/** Tests handlers whose result contradicts their transaction. */
function contradictions(scenario: Register): void {
	const results = { id: 'a', run: 1 };
	const done = { code: 'FLOTILLA_TX_RESULT_MISMATCH', effect: 'done' };

	scenario('a response that the transaction did not return is an error, with effect', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => ({ ...(await record(environment, input)), run: 9 }),
			async ({ act, failure, ids }) => {
				assert.deepEqual(await failure({ id: 'a' }, key), done);
				assert.deepEqual(await ids(), ['a']);
				assert.deepEqual(await act({ id: 'a' }, key), results);
			},
		),
	);

	scenario('a declared error after the commit is an error, with effect', (engine) =>
		withTestService(
			engine,
			async (input, { errors }, environment) => {
				await record(environment, input);
				throw errors.rejected({ id: input.id });
			},
			async ({ act, failure }) => {
				const freely = { operation: 'actFreely' } as const;
				assert.deepEqual(await failure({ id: 'a' }, key), done);
				assert.deepEqual(await act({ id: 'a' }, key), results);
				assert.deepEqual(await failure({ id: 'b' }, freely), done);
			},
		),
	);

	scenario('a bug after the commit reports the effect', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => {
				await record(environment, input);
				throw new TypeError('a bug');
			},
			async ({ act, failure }) => {
				const failed = { code: 'FLOTILLA_HANDLER_FAILED', effect: 'done' };
				assert.deepEqual(await failure({ id: 'a' }, key), failed);
				assert.deepEqual(await act({ id: 'a' }, key), results);
			},
		),
	);

	scenario('a handler cannot hide that the effect of a lost commit is unknown', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => {
				if (input.note === 'bug') {
					await record(environment, input).catch(() => {
						throw new TypeError('a bug');
					});
				}
				await record(environment, input).catch(() => {});
				return results;
			},
			async ({ act, failure, faults }) => {
				faults.fail('tested', 'lost after commit');
				const hidden = { code: 'FLOTILLA_TX_RESULT_MISMATCH', effect: 'unknown' };
				assert.deepEqual(await failure({ id: 'a' }, key), hidden);
				assert.deepEqual(await act({ id: 'a' }, key), results);
				faults.fail('tested', 'lost after commit');
				const failed = { code: 'FLOTILLA_HANDLER_FAILED', effect: 'unknown' };
				assert.deepEqual(await failure({ id: 'b', note: 'bug' }), failed);
			},
		),
	);

	scenario('a handler that returns before its transaction has ended fails', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => {
				void record(environment, input);
				return results;
			},
			async ({ failure, faults }) => {
				const early = { code: 'FLOTILLA_TX_RESULT_MISMATCH', effect: 'unknown' };
				assert.deepEqual(await failure({ id: 'a' }), early);
				// If that transaction fails, the service stays usable.
				faults.fail('tested', 'rejected');
				assert.deepEqual(await failure({ id: 'b' }), early);
			},
		),
	);
}

function misuse(scenario: Register): void {
	const caused = (cause: string) => ({ code: 'FLOTILLA_HANDLER_FAILED', effect: 'none', cause });

	scenario('a second transaction is rejected, and the first one stays committed', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => {
				await record(environment, input);
				return record(environment, { id: `${input.id}2` });
			},
			async ({ act, failure, ids }) => {
				const second = { code: 'FLOTILLA_TX_SECOND', effect: 'done' };
				assert.deepEqual(await failure({ id: 'a' }, key), second);
				assert.deepEqual(await ids(), ['a']);
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
			},
		),
	);

	scenario('two concurrent transactions are rejected', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			async (input, _call, environment) => {
				const first = record(environment, input);
				if (++runs > 1) return first;
				return (await Promise.all([first, record(environment, { id: 'other' })]))[0];
			},
			async ({ act, failure, ids }) => {
				const second = { code: 'FLOTILLA_TX_SECOND', effect: 'unknown' };
				assert.deepEqual(await failure({ id: 'a' }, key), second);
				// The first call may still be in progress. It takes effect once in any case.
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
				assert.deepEqual(await ids(), ['a']);
			},
		);
	});

	scenario('a transaction or a read inside a transaction is rejected', (engine) =>
		withTestService(
			engine,
			({ id, note }, _call, { tx, read }) =>
				tx(async (t) => {
					await write(t, { id });
					await (note === 'tx' ? tx : read)(async () => {});
				}),
			async ({ failure, ids }) => {
				for (const note of ['tx', 'read']) {
					const failed = await failure({ id: 'a', note });
					assert.deepEqual(failed, caused('FLOTILLA_TX_NESTED'));
				}
				assert.deepEqual(await ids(), []);
			},
		),
	);

	scenario('a query has no transaction', (engine) =>
		withTestService(
			engine,
			(input, _call, environment) => record(environment, input),
			async ({ failure, ids }) => {
				const failed = await failure({ id: 'a' }, { operation: 'look' });
				assert.deepEqual(failed, caused('FLOTILLA_TX_OUTSIDE_COMMAND'));
				assert.deepEqual(await ids(), []);
			},
		),
	);

	scenario(
		'outside of a call, transactions, reads and live queries are rejected',
		async (engine) => {
			let escaped: Parameters<Parameters<typeof withTestService>[1]>[2] | undefined;
			await withTestService(
				engine,
				async (input, _call, environment) => {
					escaped = environment;
					return record(environment, input);
				},
				async ({ act }) => {
					await act({ id: 'a' });
					assert.ok(escaped);
					const { tx, read, live } = escaped;
					const outside = { code: 'FLOTILLA_TX_OUTSIDE_COMMAND' };
					await assert.rejects(
						tx(() => {}),
						outside,
					);
					await assert.rejects(
						read(() => {}),
						outside,
					);
					assert.throws(() => live('a', () => {}), outside);
				},
			);
		},
	);

	scenario('a transaction may only await its statements', (engine) =>
		withTestService(
			engine,
			({ id, note }, _call, { tx, call, crypto }) =>
				tx(async (t) => {
					await write(t, { id });
					if (note === 'stream') for await (const _ of call.subscriber.watch()) break;
					if (note === 'hash') await crypto.hashPassword('secret');
					if (note === 'event') await new Promise(() => {});
				}),
			async ({ failure, ids, deliveredEvents }) => {
				const external = caused('FLOTILLA_TX_EXTERNAL_AWAIT');
				assert.deepEqual(await failure({ id: 'a', note: 'hash' }), external);
				assert.deepEqual(await failure({ id: 'a', note: 'event' }), external);
				const called = caused('FLOTILLA_CALL_IN_TX');
				assert.deepEqual(await failure({ id: 'a', note: 'stream' }), called);
				assert.deepEqual(await ids(), []);
				assert.deepEqual(await deliveredEvents(), []);
			},
		),
	);

	scenario('a failed statement fails its command, even if nobody awaits it', (engine) =>
		withTestService(
			engine,
			({ id, note }, _call, { tx }) =>
				tx(async (t) => {
					const result = await write(t, { id });
					if (note === 'one')
						void t.one(z.object({}))`insert into acts (id) values (${id}) returning id`;
					else void t.run`insert into acts (id) values (${id})`;
					return result;
				}),
			async ({ failure, ids }) => {
				const twice = caused('FLOTILLA_DATABASE_CONSTRAINT');
				assert.deepEqual(await failure({ id: 'a' }), twice);
				assert.deepEqual(await failure({ id: 'a', note: 'one' }), twice);
				assert.deepEqual(await ids(), []);
			},
		),
	);

	scenario('a read may await statements in turn that it has issued together', (engine) =>
		withTestService(
			engine,
			async (input, _call, environment) => {
				const counted = await environment.read(async (t) => {
					const first = t.one(Count)`select count(*) as n from acts`;
					const second = t.one(Count)`select count(*) + 1 as n from acts`;
					return [await first, await second];
				});
				assert.deepEqual(counted, [{ n: 0 }, { n: 1 }]);
				return record(environment, input);
			},
			async ({ act }) => {
				assert.deepEqual(await act({ id: 'a' }), { id: 'a', run: 1 });
			},
		),
	);

	scenario('an ended transaction rejects statements and events', async (engine) => {
		let late: Promise<unknown> | undefined;
		await withTestService(
			engine,
			async (input, _call, { tx }) => {
				const kept: Parameters<Parameters<typeof tx>[0]>[0][] = [];
				const result = await tx((t) => {
					kept.push(t);
					return write(t, input);
				});
				const [t] = kept;
				assert.ok(t);
				assert.throws(() => t.emit.acted({ id: 'late', order: 'all' }), {
					code: 'FLOTILLA_TX_CLOSED',
				});
				late = write(t, { id: 'late' });
				await assert.rejects(late, { code: 'FLOTILLA_TX_CLOSED' });
				return result;
			},
			async ({ act, ids, deliveredEvents }) => {
				await act({ id: 'a' });
				assert.deepEqual(await ids(), ['a']);
				assert.deepEqual(await deliveredEvents(), ['a']);
			},
		);
	});
}

function withoutTransaction(scenario: Register): void {
	scenario('the response of a command without a transaction is recorded', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			async ({ id }) => ({ id, run: ++runs }),
			async ({ act, failure, faults }) => {
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
				assert.deepEqual(await act({ id: 'a' }, key), { id: 'a', run: 1 });
				faults.fail('tested', 'lost after commit');
				const other = { idempotencyKey: 'k2' };
				assert.deepEqual(await failure({ id: 'b' }, other), commitUnknown);
				assert.deepEqual(await act({ id: 'b' }, other), { id: 'b', run: 2 });
			},
		);
	});

	scenario('a command declared as idempotent runs each time', async (engine) => {
		let runs = 0;
		await withTestService(
			engine,
			async ({ id }, _call, { tx }) =>
				tx(async (t) => {
					await t.run`insert into acts (id) values (${id}) on conflict do nothing`;
					return { id, run: ++runs };
				}),
			async ({ act, ids }) => {
				const options = { ...key, operation: 'actFreely' } as const;
				assert.deepEqual(await act({ id: 'a' }, options), { id: 'a', run: 1 });
				assert.deepEqual(await act({ id: 'b' }, options), { id: 'b', run: 2 });
				assert.deepEqual(await ids(), ['a', 'b']);
			},
		);
	});
}
