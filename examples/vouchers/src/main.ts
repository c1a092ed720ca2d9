// Customers try to spend each voucher at all honest shops at once. A checker verifies the responses.
import { parseArgs } from 'node:util';
import {
	checkLinearizable,
	type KeyValueInput,
	keyValue,
	type Operation,
	verdictText,
} from '@flotilla/checkers';
import { openTown, type Shop } from './town.ts';

const { values } = parseArgs({
	options: { liars: { type: 'string', default: '1' }, vouchers: { type: 'string', default: '10' } },
});
if (!/^[012]$/.test(values.liars) || !/^\d+$/.test(values.vouchers)) {
	console.error('Usage: main.ts [--liars 0|1|2] [--vouchers COUNT]');
	process.exit(2);
}

await using opened = new AsyncDisposableStack();
const shops = await openTown(opened, Number(values.liars));
const honest = shops.filter(({ isLiar }) => !isLiar);
const history: Operation<KeyValueInput, boolean>[] = [];
const patient = { timeoutMs: 60_000 };

async function redeem({ name, till }: Shop, code: string): Promise<void> {
	const input = { kind: 'cas', key: code, expected: 'open', value: 'spent' } as const;
	const calledAt = performance.now();
	const { ok: output } = await till.try.redeem({ code }, patient);
	history.push({
		process: name,
		input,
		output,
		calledAt,
		returnedAt: performance.now(),
		outcome: 'ok',
	});
}

const check = () => checkLinearizable(keyValue('open'), history);
let sold = 0;
for (; sold < Number(values.vouchers) && check().verdict === 'ok'; sold++) {
	const code = `gift-${sold}`;
	await honest[sold % honest.length]?.till.sell({ code, cents: 2_000 }, patient);
	await Promise.all(honest.map((shop) => redeem(shop, code)));
}

for (const { name, isLiar, lies } of shops)
	if (isLiar) console.log(`The ${name} sent ${lies()} lies.`);
console.log(
	`${sold} vouchers were sold, ${history.filter(({ output }) => output).length} accepted.`,
);
console.log('Balances in cents:', await honest[0]?.till.balances(undefined, patient));
console.log(`The checker says: ${verdictText(check())}`);
process.exitCode = check().verdict === 'ok' ? 0 : 1;
