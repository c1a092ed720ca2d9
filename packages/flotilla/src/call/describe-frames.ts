import { formatLimits } from '../host/format-limits.ts';
import { type FrameKind, FrameReader, frameKind, splitName, textOf } from '../transport/frame.ts';
import { callHandler, decodeRequest } from './call-request.ts';

/** The number of characters of a body in a description. */
const bodyLength = 400;

/**
 * Describes frames for traces and diagrams: `call #3 orders@1/place {"lines":[…]}`,
 * `reply #3 {"id":"o1"}`. For a JSON object it shows the first field if that is a string, and the last one if
 * that is an object: messages start with their subject and end with their content.
 *
 * @param bytes As they arrived on a connection.
 * @returns `undefined` when they do not begin with a complete frame.
 */
export function describeFrames(bytes: Uint8Array): string | undefined {
	const described: string[] = [];
	try {
		new FrameReader(formatLimits.frameBytes).read(bytes, (kind, exchange, body) => {
			described.push(describeFrame(kind, exchange, body));
		});
	} catch {
		// The rest belongs to a longer frame.
	}
	return described.length === 0 ? undefined : described.join(', ');
}

function describeFrame(kind: FrameKind, exchange: number, frame: Uint8Array): string {
	const isNamed = kind === frameKind.request || kind === frameKind.message;
	const [name, body] = isNamed ? splitName(frame) : [nameOf(kind), frame];
	const words = [name, exchange === 0 ? '' : `#${exchange}`];
	if (name === callHandler) words.push(describeCall(body));
	else if (exchange !== 0 || kind === frameKind.message) words.push(describeBody(body));
	return words.filter((word) => word !== '').join(' ');
}

function describeCall(body: Uint8Array): string {
	const { to, input } = decodeRequest(body);
	return input === undefined ? to : `${to} ${JSON.stringify(input).slice(0, bodyLength)}`;
}

function nameOf(kind: FrameKind): string {
	return Object.entries(frameKind).find(([, value]) => value === kind)?.[0] ?? String(kind);
}

function describeBody(body: Uint8Array): string {
	let text: string;
	try {
		text = textOf(body);
	} catch {
		return `${body.length} bytes`;
	}
	let fields: readonly unknown[];
	try {
		fields = Object.values(JSON.parse(text));
	} catch {
		return text.slice(0, bodyLength);
	}
	const [subject] = fields;
	const content = fields.at(-1);
	if (typeof subject !== 'string' || fields.length === 1) return text.slice(0, bodyLength);
	const hasContent = typeof content === 'object' && content !== null;
	return hasContent ? `${subject} ${JSON.stringify(content).slice(0, bodyLength)}` : subject;
}
