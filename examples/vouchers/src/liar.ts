import { type PbftMessage, pbft } from '@flotilla/protocols';
import type { StateMachineSettings } from 'flotilla/byzantine';
import { type Host, nodeHost } from 'flotilla/engine';

/** Calls spent vouchers good. As the primary, it also sends the others a false batch. */
function falsify(message: PbftMessage): PbftMessage {
	if (message.kind === 'pre-prepare' && message.sequence >= 2) return { ...message, batch: [] };
	if (message.kind !== 'reply') return message;
	const truth = Buffer.from(message.result).toString();
	const lie = truth.replaceAll(/"error":"invalid","data":\{.*?\}/g, '"output":{"cents":2000}');
	return { ...message, result: Buffer.from(lie) };
}

/** A host that rewrites the messages of its member on the wire, and signs them with the member's key. */
export function lyingHost(
	{ member, members, privateKey }: StateMachineSettings,
	lied: () => void,
): Host {
	const host = nodeHost();
	const key = {
		kty: 'OKP',
		crv: 'Ed25519',
		x: members[member]?.publicKey ?? '',
		d: privateKey,
	} as const;
	// docs/reference/wire.md has the layout.
	const rewrite = (frame: Buffer): Buffer => {
		if (frame.toString('latin1', 9, 14) !== 'pbft\n') return frame;
		const start = frame.indexOf('\n', 14) + 1;
		const truth = frame.subarray(start, -64);
		const lie = pbft.messages.encode(falsify(pbft.messages.decode(truth)));
		if (truth.equals(lie)) return frame;
		lied();
		const unsigned = Buffer.concat([frame.subarray(0, start), lie]);
		const signed = Buffer.concat([unsigned, host.crypto.sign(key, unsigned.subarray(14))]);
		signed.writeUint32BE(signed.length - 4);
		return signed;
	};
	const connect: Host['network']['connect'] = async (options) => {
		const stream = await host.network.connect(options);
		const write = stream.write.bind(stream);
		stream.write = (bytes) => write(Buffer.concat(framesOf(Buffer.from(bytes)).map(rewrite)));
		return stream;
	};
	return { ...host, network: { connect, listen: host.network.listen.bind(host.network) } };
}

function framesOf(bytes: Buffer): Buffer[] {
	if (bytes.length === 0) return [];
	const end = 4 + bytes.readUint32BE();
	return [bytes.subarray(0, end), ...framesOf(bytes.subarray(end))];
}
