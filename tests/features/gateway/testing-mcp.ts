import {
	type CallToolResult,
	Client,
	StreamableHTTPClientTransport,
	type StreamableHTTPClientTransportOptions,
	type VersionNegotiationMode,
} from '@modelcontextprotocol/client';

/** The revisions of MCP with a handshake, and the one without. */
export const revisions: Readonly<Record<string, VersionNegotiationMode>> = {
	'2025': 'legacy',
	'2026': { pin: '2026-07-28' },
};

/** Connects the official client to a gateway. */
export async function connectMcp(
	url: string,
	options: StreamableHTTPClientTransportOptions = {},
	mode: VersionNegotiationMode = 'auto',
): Promise<Client & AsyncDisposable> {
	const client = new Client({ name: 'test', version: '1' }, { versionNegotiation: { mode } });
	await client.connect(new StreamableHTTPClientTransport(new URL('/mcp', url), options));
	return Object.assign(client, { [Symbol.asyncDispose]: () => client.close() });
}

export function textOf({ content }: CallToolResult): string {
	return content.map((part) => (part.type === 'text' ? part.text : '')).join('');
}
