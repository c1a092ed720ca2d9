import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AdminPage } from 'flotilla/admin';
import { serviceWith } from './queue-arguments.ts';

test('an id chooses no service while another one may have it too', async () => {
	const showing = (isComplete: boolean) => {
		const page: Partial<AdminPage<{ service: string }>> = {
			items: [{ service: 'billing' }],
			isComplete,
		};
		return { show: async () => page as AdminPage<{ service: string }> };
	};
	assert.equal(await serviceWith(showing(true), 'order-17', undefined), 'billing');
	await assert.rejects(
		serviceWith(showing(false), 'order-17', undefined),
		/unavailable process. Nothing was changed. Choose with --service billing/,
	);
});
