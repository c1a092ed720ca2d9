import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { app, type Client } from 'flotilla';
import type { StateMachineSettings } from 'flotilla/byzantine';
import { type Address, nodeHost } from 'flotilla/engine';
import { run, staticRegistry } from 'flotilla/run';
import { Vouchers, vouchers } from './vouchers.ts';

export interface Shop {
	readonly name: string;
	readonly isLiar: boolean;
	readonly till: Client<typeof Vouchers>;
	/** The number of messages that it has falsified. */
	readonly lies: () => number;
}

/** Starts a process for each of four shops. The first ones lie, and the very first is the primary. */
export async function openTown(opened: AsyncDisposableStack, liars: number): Promise<Shop[]> {
	const directory = await mkdtemp(`${tmpdir()}/vouchers-`);
	opened.defer(() => rm(directory, { recursive: true }));
	const open = async (settings: StateMachineSettings, place: number): Promise<Shop> => {
		const [name, token, isLiar] = [settings.member, randomUUID(), place < liars];
		const child = fork(new URL('./shop.ts', import.meta.url));
		const exited = once(child, 'exit');
		opened.defer(async () => void (child.kill() && (await exited)));
		child.send({ dataDir: `${directory}/${name}`, settings, token, isLiar });
		const [address] = await Promise.race([once(child, 'message'), exited]);
		if (address?.port === undefined) throw new Error(`The ${name} did not start.`);
		let lies = 0;
		child.on('message', () => lies++);
		const transport = { token, registry: staticRegistry({ vouchers: [address as Address] }) };
		const till = await run(app('shop', [vouchers]), {
			dataDir: `${directory}/till-${name}`,
			serve: [],
			logLevel: 'warn',
			transport,
		});
		return { name, isLiar, till: opened.use(till).client(Vouchers), lies: () => lies };
	};
	return Promise.all((await agree(['bakery', 'bookshop', 'florist', 'grocer'])).map(open));
}

/** Real shops would each make their own key, and exchange only the public half. */
async function agree(names: readonly string[]): Promise<StateMachineSettings[]> {
	const { network, crypto } = nodeHost();
	await using reserved = new AsyncDisposableStack();
	const members: Record<string, { address: string; publicKey: string }> = {};
	const token = randomUUID();
	const all: StateMachineSettings[] = [];
	for (const member of names) {
		const listener = await network.listen({ host: '127.0.0.1', port: 0 }, () => {});
		reserved.defer(() => listener.close());
		const { x, d } = crypto.generateKeyPair().privateKey;
		members[member] = { address: `127.0.0.1:${listener.address.port}`, publicKey: x };
		all.push({ member, members, token, privateKey: d });
	}
	return all;
}
