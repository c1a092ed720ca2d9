import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../load/ports.ts';
import { eventually, type Site, sh, startServer } from './shell.ts';

/**
 * Starts etcd and an API server that enforces roles, and points `KUBECONFIG` of this process to it.
 *
 * @returns The URL of the API.
 */
export async function startApiServer(site: Site, host: string): Promise<string> {
	const { directory } = site;
	const [client, peer, secure] = await freePorts(3);
	const token = randomUUID();
	const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
	writeFileSync(join(directory, 'key'), privateKey.export({ type: 'sec1', format: 'pem' }));
	writeFileSync(join(directory, 'tokens'), `${token},admin,admin,system:masters\n`);
	Object.assign(process.env, {
		KUBECONFIG: join(directory, 'kubeconfig'),
		KUBECACHEDIR: directory,
	});
	const url = `https://${host}:${secure}`;
	await sh(`
		kubectl config set-cluster here --server ${url} --insecure-skip-tls-verify
		kubectl config set-credentials admin --token ${token}
		kubectl config set-context here --cluster here --user admin
		kubectl config use-context here`);
	const etcd = `http://127.0.0.1:${client}`;
	startServer(
		site,
		`etcd --listen-client-urls ${etcd} --advertise-client-urls ${etcd} --listen-peer-urls http://127.0.0.1:${peer}`,
	);
	// The endpoint of a Service cannot be a loopback address.
	const reconciler = host === '127.0.0.1' ? 'none' : 'lease';
	startServer(
		site,
		`kube-apiserver --etcd-servers ${etcd} --bind-address ${host} --secure-port ${secure} --cert-dir .
		--advertise-address ${host} --endpoint-reconciler-type ${reconciler} --service-cluster-ip-range 10.96.0.0/16
		--token-auth-file tokens --authorization-mode RBAC --kubelet-preferred-address-types InternalIP
		--service-account-key-file key --service-account-signing-key-file key --service-account-issuer here`,
	);
	await eventually(() => sh('kubectl get --raw /readyz'));
	return url;
}
