import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { measureTree } from '../harness/process-tree.ts';
import { flotilla, pathOf, report, serve } from './commands.ts';

const shop = pathOf('../../../examples/shop/app/src');
const CONFIG = `
import { customerTokens } from '${shop}/customer-tokens.ts';
export default { app: '${shop}/app.ts', auth: { verifier: customerTokens } };`;

/** Plans the shop from two load tests. Then asks the kernel for the cores that it uses at three other rates of orders. */
export async function capacity(): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-capacity-'));
	await writeFile(join(directory.path, 'flotilla.config.mjs'), CONFIG);
	await using app = await serve('run', directory.path);
	const call = (operation: string, input: object) =>
		flotilla<{ readonly token: string }>([
			'call',
			operation,
			JSON.stringify(input),
			'--url',
			app.url,
		]);
	const ada = { email: 'ada@example.com', password: 'analytical engine' };
	await call('users.register', { ...ada, name: 'Ada' });
	const { token } = await call('users.signIn', ada);
	const order = (sku: string, rate: number, ...more: readonly string[]) => {
		const input = JSON.stringify({ lines: [{ sku, quantity: 1 }] });
		const args = ['--data', app.data, '--rate', `${rate}`, '--for', '10s', ...more];
		return flotilla(['load', 'orders.place', input, ...args], { FLOTILLA_TOKEN: token });
	};
	// Warms the shop up. Each product has enough pieces for its orders.
	await order('COF-002', 60, '--for', '20s');
	const from: string[] = [];
	for (const rate of [60, 15]) {
		const file = join(directory.path, `${rate}.json`);
		await order('COF-003', rate, '--out', file);
		from.push('--from', file);
	}
	for (const rate of [25, 45, 70]) {
		const { cores: planned } = await flotilla<{ readonly cores: number }>([
			'capacity',
			directory.path,
			'--rate',
			`${rate}`,
			...from,
		]);
		const [used] = await Promise.all([coresOf(app.processId), order('COF-001', rate)]);
		report({ rate, planned, used, ratio: planned / used }, Math.abs(planned / used - 1) <= 0.25);
	}
}

async function coresOf(processId: number): Promise<number> {
	await setTimeout(3_000);
	const [startMs, measured] = [performance.now(), measureTree(() => ({ roots: [processId] }))];
	await setTimeout(7_000);
	return measured().cpuUs / 1_000 / (performance.now() - startMs);
}
