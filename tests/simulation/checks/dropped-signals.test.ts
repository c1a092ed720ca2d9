import type { Calls } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run, testCases } from './cards/runs.ts';

const calls: Calls = async (world) => {
	await world.client(Cards).change({ id: 'c-1', amount: 5 });
	await world.sleep(2_000);
};

const review = `return saga(async (s) => {
	await s.wait('limit', z.int(), { timeoutMs: 1_000 });
	await s.waitForAny({ limit: z.int(), note: z.string() }, { timeoutMs: 1_000 });
});`;
const start = 'await t.startSaga.review({ id }, { id });\n';
const valid = "await t.signal(id, 'limit', amount);\n";
const invalid = "await t.signal(id, 'limit', { amount });\n";

testCases((code) => run(calls, { change: inTx(code), review }), {
	warning: "cards@1/review drops the signal 'limit'",
	isCertain: true,
	lines: /^.*\n +sent .*\{ amount \}.*\n +awaited .*s\.wait/,
	// Without a valid signal after it, the saga fails, which is a finding.
	bugs: {
		'a signal with the wrong data': start + invalid + valid,
		'an early signal with the wrong data': invalid + start + valid,
		'a wrong signal between two valid ones': start + valid + invalid + valid,
	},
	idioms: {
		'a wrong signal with a reason': `${start}// flotilla-ignore dropped-signal: harmless\n${invalid}${valid}`,
		'a valid signal': start + valid,
		'a signal whose saga never starts': invalid,
	},
});
