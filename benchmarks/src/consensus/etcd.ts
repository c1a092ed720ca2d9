import assert from 'node:assert/strict';
import { type ClientHttp2Session, connect } from 'node:http2';
import type { Subject } from '../harness/subject.ts';
import { freePorts } from '../load/ports.ts';
import { spawnIn } from '../load/spawn-with-us.ts';
import { firstSuccess, killLeader, names, value } from './writes.ts';

/** Three members of etcd with its default settings. */
export async function open(directory: string): Promise<Subject<boolean>> {
	const opened = new AsyncDisposableStack();
	const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`);
	const cluster = names.map((name, at) => `${name}=${urls[at + 3]}`).join(',');
	const members = names.map((name, at) => {
		const [url = '', peerUrl = ''] = [urls[at], urls[at + 3]];
		const command = [
			`${process.env.FLOTILLA_ETCD}`,
			'--name',
			name,
			'--initial-cluster',
			cluster,
			'--listen-client-urls',
			url,
			'--advertise-client-urls',
			url,
			'--listen-peer-urls',
			peerUrl,
			'--initial-advertise-peer-urls',
			peerUrl,
		];
		const child = spawnIn(opened, command, { cwd: directory, stdio: 'ignore' });
		return { url, id: child.pid ?? assert.fail('etcd did not start') };
	});
	const findLeader = async () => {
		const all = await Promise.all(members.map(({ url }) => statusOf(url)));
		return (
			members[all.findIndex(({ header, leader }) => header.member_id === leader)] ??
			assert.fail('no leader')
		);
	};
	const sessionTo = (url = '') =>
		opened.adopt(
			connect(url).on('error', () => {}),
			(session) => session.destroy(),
		);
	const { url } = await firstSuccess(findLeader);
	const session = sessionTo(url);
	return {
		operate: (key) => put(session, key),
		isRight: (_, isDone) => isDone,
		handlerRuns: async () => Number((await statusOf(url)).header.revision) - 1,
		async observe() {
			const leader = await firstSuccess(findLeader);
			const other = sessionTo(members.find((one) => one !== leader)?.url);
			return killLeader(leader.id, async () => assert.ok(await put(other, -1)));
		},
		close: () => opened.disposeAsync(),
	};
}

async function statusOf(url: string) {
	const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' });
	return (await response.json()) as {
		header: { member_id: string; revision: string };
		leader?: string;
	};
}

const headers = {
	':method': 'POST',
	':path': '/etcdserverpb.KV/Put',
	'content-type': 'application/grpc',
	te: 'trailers',
};

/** gRPC by hand, because the CPU time of a client library would count against etcd. */
function put(session: ClientHttp2Session, key: number): Promise<boolean> {
	// A `PutRequest`: field 1 with 12 bytes, field 2 with 256.
	const body = Buffer.from(
		`\0\0\0\0\0\x0a\x0c${`${key}`.padStart(12, '0')}\x12\x80\x02${value}`,
		'latin1',
	);
	body.writeUint32BE(body.length - 5, 1);
	return new Promise((resolve, reject) => {
		const stream = session.request(headers).on('error', reject);
		stream.on('trailers', (trailers) => resolve(trailers['grpc-status'] === '0'));
		stream.on('close', () => resolve(false));
		stream.resume().end(body);
	});
}
