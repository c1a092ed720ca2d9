import { Etcd3 } from 'etcd3';

/** @type {import('../../locks/lock-subject.ts').LockModule['open']} */
export async function open({ url }) {
	const client = new Etcd3({ hosts: url });
	return {
		hold: (name, work) => client.lock(name).ttl(15).do(work),
		close: () => client.close(),
	};
}
