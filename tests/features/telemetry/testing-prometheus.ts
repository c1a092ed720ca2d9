import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listen } from '@flotilla/gateway';
import { askAt } from '../../../examples/shop/app/src/testing-http.ts';
import { until } from './testing-telemetry.ts';

export const prometheus: string = process.env.FLOTILLA_PROMETHEUS ?? '';

/** Returns the labels of each series in the result of a query. Rejects a malformed query. */
export type Ask = (query: string) => Promise<readonly Readonly<Record<string, string>>[]>;

/** Starts a Prometheus that scrapes these operations ports as the job `shop`. */
export async function scrape(
	cwd: string,
	urls: readonly string[],
	running: AsyncDisposableStack,
): Promise<Ask> {
	const job = {
		job_name: 'shop',
		scrape_interval: '1s',
		static_configs: [{ targets: urls.map((url) => new URL(url).host) }],
	};
	writeFileSync(join(cwd, 'prometheus.yml'), JSON.stringify({ scrape_configs: [job] }));
	const free = await listen({ port: 0 });
	await free.close();
	const args = [
		'--config.file=prometheus.yml',
		'--storage.tsdb.path=tsdb',
		`--web.listen-address=${new URL(free.url).host}`,
	];
	const child = spawn(prometheus, args, { cwd, stdio: 'ignore' });
	running.adopt(once(child, 'exit'), async (ended) => {
		child.kill('SIGKILL');
		await ended;
	});
	const ask: Ask = async (query) => {
		const { body } = await askAt(free.url, `GET /api/v1/query?query=${encodeURIComponent(query)}`);
		assert.equal(body.status, 'success', `${query}: ${body.error}`);
		return body.data.result.map(({ metric }: { readonly metric: object }) => metric);
	};
	await until(() => ask('up').catch(() => undefined));
	return ask;
}
