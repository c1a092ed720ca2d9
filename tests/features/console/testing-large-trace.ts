import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { Client } from 'undici';
import { found, type troubledApp } from './testing-troubled-app.ts';

const SPANS = 10_000;
const FRAMES = 30;

/** Sends the largest possible trace by OTLP, and returns the address of its page. */
export async function sendLargeTrace(
	{ url, api }: Awaited<ReturnType<typeof troubledApp>>,
	name: string,
): Promise<string> {
	const traceId = 'a'.repeat(32);
	const startMs = Date.now() - 2 * SPANS;
	const idOf = (place: number): string => (place + 1).toString(16).padStart(16, '0');
	const spans = Array.from({ length: SPANS }, (_, place) => ({
		traceId,
		spanId: idOf(place),
		name: `${name} ${place + 1}`,
		...(place > 0 ? { parentSpanId: idOf(0) } : { status: { code: 2 } }),
		startTimeUnixNano: `${startMs + place}000000`,
		endTimeUnixNano: `${startMs + (place === 0 ? SPANS : place)}500000`,
	}));
	const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'batch' } }] };
	const sender = new Client(url);
	const { statusCode, body } = await sender.request({
		method: 'POST',
		path: '/v1/traces',
		headers: { 'content-type': 'application/json' },
		body: JSON.stringify({ resourceSpans: [{ resource, scopeSpans: [{ spans }] }] }),
	});
	assert.equal(statusCode, 200, await body.text());
	await sender.close();
	await found(
		() => api.traces({ traceId }),
		({ rows }) => rows[0]?.spanCount === SPANS,
	);
	return `${url}/#/traces?id=${traceId}`;
}

interface TraceEvent {
	readonly name: string;
	readonly tid: number;
	/** Microseconds by the clock, and of CPU. */
	readonly dur?: number;
	readonly tdur?: number;
	readonly args: { readonly name?: string };
}

/** Scrolls a waterfall so fast that each frame replaces all rows, and describes the longest task of the page. */
export async function scrollThrough(page: Page): Promise<string> {
	const browser = page.context().browser();
	await browser?.startTracing(page, { categories: ['toplevel'] });
	await page.evaluate(`(async () => {
		const tree = document.querySelector('[role=tree]');
		for (let frame = 0; frame <= ${FRAMES}; frame++) {
			tree.scrollTop = (tree.scrollHeight * frame) / ${FRAMES};
			await new Promise(requestAnimationFrame);
		}
	})()`);
	const events: TraceEvent[] = JSON.parse(String(await browser?.stopTracing())).traceEvents;
	const threads = events.filter(({ args }) => args.name === 'CrRendererMain').map(({ tid }) => tid);
	const tasks = events.filter(({ name, tid }) => name.endsWith('RunTask') && threads.includes(tid));
	const longest = (field: 'dur' | 'tdur') =>
		(Math.max(...tasks.map((task) => task[field] ?? 0)) / 1_000).toFixed(1);
	return `the longest task while scrolling: ${longest('dur')} ms, ${longest('tdur')} ms of CPU`;
}
