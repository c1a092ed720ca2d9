import { paxos, raft } from '@flotilla/protocols';
import { linesOf } from '@flotilla/server/cli';
import { MaelstromNode } from './maelstrom-node.ts';
import { type Packet, parsePacket, rejection, replyTo } from './packet.ts';
import { type WorkloadName, workloads } from './workloads.ts';

/** Serves the lines of standard input until it ends. */
export async function serve(workload: WorkloadName, protocol: 'raft' | 'paxos'): Promise<void> {
	const options = { protocol: { raft, paxos }[protocol], workload: workloads[workload], send };
	let node: MaelstromNode | undefined;
	for await (const line of linesOf(process.stdin)) {
		const packet = parsePacket(line);
		if (packet === undefined) console.error('Ignored a line: it needs src, dest and body.type.');
		else if (node !== undefined) node.receive(packet);
		else if (packet.body.type === 'init') {
			try {
				const founders = [packet.body.node_ids ?? []].flat().map(String);
				node = new MaelstromNode({ ...options, self: packet.dest, founders });
				send(replyTo(packet, { type: 'init_ok' }));
			} catch (error) {
				send(
					replyTo(packet, { ...rejection('malformed-request'), text: (error as Error).message }),
				);
			}
		} else if ('msg_id' in packet.body) send(replyTo(packet, rejection('temporarily-unavailable')));
	}
}

function send(packet: Packet): void {
	process.stdout.write(`${JSON.stringify(packet)}\n`);
}
