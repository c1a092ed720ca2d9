/** The content of a message: jepsen-io/maelstrom, doc/protocol.md. */
export interface Body {
	readonly type: string;
	readonly [field: string]: unknown;
}

/** One line of standard input or output. */
export interface Packet {
	readonly src: string;
	readonly dest: string;
	readonly body: Body;
}

/** Each of these means that the client's request had no effect. */
const CODES = {
	'not-supported': 10,
	'temporarily-unavailable': 11,
	'malformed-request': 12,
	'key-does-not-exist': 20,
	'precondition-failed': 22,
};

export function rejection(text: keyof typeof CODES): Body {
	return { type: 'error', code: CODES[text], text };
}

export function replyTo({ src, dest, body }: Packet, reply: Body): Packet {
	return { src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } };
}

/** Returns `undefined` if the line is no message. */
export function parsePacket(line: string): Packet | undefined {
	try {
		const packet = JSON.parse(line);
		const names = [packet.src, packet.dest, packet.body.type];
		return names.every((name) => typeof name === 'string') ? packet : undefined;
	} catch {
		return undefined;
	}
}
