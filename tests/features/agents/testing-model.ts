// A model that speaks the chat completions protocol of OpenAI.

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

export interface ChatRequest {
	readonly stream?: boolean;
	readonly messages: readonly { readonly role: string; readonly content: unknown }[];
}

/** Deltas of text, and calls as the name of a tool and an order. */
export type Reply = readonly (string | readonly [tool: string, order: string])[];

export function eventOf(delta: object, finish_reason?: string): string {
	return `data: ${JSON.stringify({ id: 'r', created: 1, choices: [{ delta, finish_reason }] })}\n\n`;
}

/** Like some real providers, it gives the first call of each response the same id. */
export function responseTo({ stream }: ChatRequest, reply: Reply): Response {
	const texts = reply.filter((one) => typeof one === 'string');
	const tool_calls = reply
		.filter((one) => typeof one !== 'string')
		.map(([name, order], index) => ({
			index,
			id: `call_${index}`,
			type: 'function',
			function: { name, arguments: JSON.stringify({ order }) },
		}));
	const finish_reason = tool_calls.length > 0 ? 'tool_calls' : 'stop';
	const message = { role: 'assistant', content: texts.join(''), tool_calls };
	if (!stream) return Response.json({ id: 'r', created: 1, choices: [{ message, finish_reason }] });
	const events = [
		...texts.map((content) => eventOf({ content })),
		eventOf({ tool_calls }, finish_reason),
	];
	return new Response(events.join(''), { headers: { 'content-type': 'text/event-stream' } });
}

export function toolResultsOf({ messages }: ChatRequest): readonly unknown[] {
	return messages.filter(({ role }) => role === 'tool').map(({ content }) => content);
}

/** Listens on loopback. @param respond Returns a reply, or nothing if it uses the response itself. */
export async function modelServer(
	respond: (request: ChatRequest, response: ServerResponse) => Reply | undefined,
) {
	const requests: ChatRequest[] = [];
	const server = createServer(async (incoming, response) => {
		const request = (await json(incoming)) as ChatRequest;
		requests.push(request);
		const reply = respond(request, response);
		if (reply !== undefined) response.end(await responseTo(request, reply).text());
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
		requests,
		[Symbol.dispose](): void {
			server.close().closeAllConnections();
		},
	};
}
