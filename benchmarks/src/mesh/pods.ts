import assert from 'node:assert/strict';
import { copyFile, writeFile } from 'node:fs/promises';
import { meshAgent, serveMesh } from '@flotilla/mesh';
import { startApiServer } from '../kubernetes/api-server.ts';
import { sh } from '../kubernetes/shell.ts';
import { openScratch } from '../load/scratch.ts';

/** Joins a mesh with tokens of service accounts, which a real API server of Kubernetes makes and reviews. */
export async function joinPods(): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { directory } = (await openScratch(opened, false)).scratch;
	const api = await startApiServer({ opened, directory }, '127.0.0.1');
	const tokenOf = (line: string) => sh(`kubectl create token ${line}`);
	for (const account of ['mesh', 'orders', 'orders -n kube-system'])
		await sh(`kubectl create serviceaccount ${account}`);
	await sh(
		'kubectl create clusterrolebinding mesh --clusterrole system:auth-delegator --serviceaccount default:mesh',
	);
	await writeFile(`${directory}/token`, await tokenOf('mesh'));
	await copyFile(`${directory}/apiserver.crt`, `${directory}/ca.crt`);
	const { url } = opened.use(
		await serveMesh(
			{ domain: 'shop.internal', allow: [], external: ['orders'] },
			{
				dataDir: `${directory}/control`,
				contracts: [],
				listen: { host: '127.0.0.1', port: 0 },
				logLevel: 'error',
				kubernetes: { namespace: 'default', url: api, directory },
			},
		),
	);
	const joining = {
		url,
		token: `${directory}/pod-token`,
		authorities: `${directory}/control/authority/authorities.pem`,
		directory: `${directory}/pod`,
	};
	for (const [account, expected] of Object.entries({
		orders: 'FLOTILLA_UNAUTHENTICATED',
		'orders --audience shop.internal -n kube-system': 'FLOTILLA_UNAUTHENTICATED',
		'mesh --audience shop.internal': 'FLOTILLA_INPUT_INVALID',
		'orders --audience shop.internal': 'joined',
	})) {
		await writeFile(joining.token, await tokenOf(account));
		const outcome = await meshAgent('orders', joining).then(
			(agent) => opened.use(agent) && 'joined',
			({ message }) => message,
		);
		console.log(JSON.stringify({ account, outcome }));
		assert.ok(outcome.startsWith(expected));
	}
}
