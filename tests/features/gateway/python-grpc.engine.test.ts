import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';

const Named = z.object({ name: z.string() });
const Greeter = contract('greeter', {
	version: 1,
	queries: {
		greet: { input: Named, output: Named, auth: 'public' },
		spell: { input: Named, output: stream(z.string()), auth: 'public' },
	},
});
const greeter = service(Greeter, () => ({
	queries: {
		greet: ({ name }) => ({ name: `dear ${name}` }),
		spell: async function* ({ name }) {
			yield* name;
		},
	},
}));

/** Sends encoded messages: field 1 is a string of three letters. */
const script = `
import grpc, sys
channel = grpc.insecure_channel(sys.argv[1])
greet = channel.unary_unary('/greeter.v1.Greeter/Greet')
spell = channel.unary_stream('/greeter.v1.Greeter/Spell')
ada = b'\\n\\x03ada'
print(greet(ada, timeout=5))
print(list(spell(ada, timeout=5)))
long = b'\\n\\x78' + b'a' * 120
print(len(greet(long, timeout=5, compression=grpc.Compression.Gzip)))
for message, options in [(b'', {}), (long, {'compression': grpc.Compression.Deflate})]:
    try:
        greet(message, timeout=5, **options)
    except grpc.RpcError as error:
        print(error.code().name)
`;

const python = process.env.FLOTILLA_GRPCIO;
const skip = python === undefined && 'python3-grpcio is missing: npm run engines -- grpcio';

test('the gRPC client in C, from Python, calls and is rejected like other clients', {
	skip,
}, async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'grpcio-'));
	try {
		await using fleet = await run(app('greeters', [greeter]), { dataDir });
		await using server = await gateway(fleet, { port: 0, docs: false, grpc: true });
		const { host } = new URL(server.url);
		const { stdout } = await promisify(execFile)(python as string, ['-c', script, host]);
		assert.deepEqual(stdout.trim().split('\n'), [
			"b'\\n\\x08dear ada'",
			"[b'\\n\\x01a', b'\\n\\x01d', b'\\n\\x01a']",
			'127',
			'INVALID_ARGUMENT',
			'UNIMPLEMENTED',
		]);
	} finally {
		await rm(dataDir, { recursive: true });
	}
});
