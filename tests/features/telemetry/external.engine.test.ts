import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gateway } from '@flotilla/gateway';
import { openTelemetry } from '@flotilla/opentelemetry';
import { openCollector } from '@flotilla/opentelemetry/collector';
import { runStock, Stock, scratch, until } from './testing-telemetry.ts';

const { FLOTILLA_OTEL_JS: javascript = '', FLOTILLA_OTEL_PYTHON: python = '' } = process.env;
const noPython = python === '' && 'needs npm run engines -- opentelemetry-python';
const noJavascript = javascript === '' && 'needs npm run engines -- opentelemetry-peers';
const script = join(import.meta.dirname, 'external.py');

for (const [name, skip, command, ...args] of [
	['JavaScript with JSON', noJavascript, process.execPath, join(javascript, 'external.mjs')],
	['Python with protobuf', noPython, python, script, 'http'],
	['Python with gRPC', noPython, python, script, 'grpc'],
] as const) {
	test(`OpenTelemetry's SDK in ${name} appears on the map, with its trace, line and metrics`, {
		skip,
	}, async () => {
		using directory = scratch();
		await using collector = await openCollector({ directory: directory.path, port: 0 });
		await using fleet = await runStock(directory.path, collector.feature);
		await using api = await gateway(fleet, { port: 0, docs: false });
		const env = {
			OTEL_SERVICE_NAME: 'partner',
			OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
			OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
		};
		const { stderr } = await promisify(execFile)(command, [...args, `${api.url}/v1/stock/tea`], {
			env,
		});
		assert.equal(stderr, '');
		const { store } = collector;
		const { traceId } = await until(
			async () => (await store.traces({ from: 'partner', to: 'gateway' })).rows[0],
		);
		const { nodes, edges } = await store.map({});
		assert.equal(nodes.find((node) => node.name === 'partner')?.kind, 'external');
		assert.deepEqual(edges.map(({ from, to, calls }) => `${from} ${to} ${calls}`).sort(), [
			'gateway stock 1',
			'partner gateway 1',
		]);
		assert.partialDeepStrictEqual(await store.trace({ traceId }), {
			spans: [
				{
					name: 'ask',
					kind: 'client',
					failed: true,
					attributes: { sizes: '[1,2]', 'error.message': 'too few' },
				},
				{ service: 'gateway' },
				{ service: 'stock' },
			],
			logs: [{ service: 'partner', level: 'warn', message: 'asked' }],
		});
		for (const name of ['asked', 'weight'])
			assert.equal((await store.metric({ name })).rows[0]?.points[0]?.sum, 3);
	});
}

/** Reads a request with the generated code of OpenTelemetry. */
function parsed(module: string, type: string, input: Buffer): unknown {
	const code = `import sys
from google.protobuf.json_format import MessageToJson
from opentelemetry.proto.collector.${module}.v1.${module}_service_pb2 import Export${type}ServiceRequest as Request
print(MessageToJson(Request.FromString(sys.stdin.buffer.read())))`;
	return JSON.parse(execFileSync(python, ['-c', code], { input, encoding: 'utf8' }));
}

test("OpenTelemetry's own messages read what the exporter sends", { skip: noPython }, async () => {
	using directory = scratch();
	const bodies = new Map<unknown, Buffer[]>();
	await using server = createServer(async (request, response) => {
		bodies.set(request.url, [...(bodies.get(request.url) ?? []), await buffer(request)]);
		response.setHeader('connection', 'close').end();
	}).listen(0, '127.0.0.1');
	await once(server, 'listening');
	const fleet = await runStock(
		directory.path,
		openTelemetry({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }),
	);
	await assert.rejects(fleet.client(Stock).count({ sku: 'bug' }));
	await until(() => bodies.get('/v1/metrics')?.some((body) => body.includes('rpc.server'))).finally(
		() => fleet.close(),
	);
	const sent = (signal: string) => Buffer.concat(bodies.get(`/v1/${signal}`) ?? []);
	const traceId = Buffer.from(fleet.telemetry.spans.list()[0]?.trace.traceId ?? '', 'hex').toString(
		'base64',
	);
	const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'stock' } }] };
	const spans = [
		{
			traceId,
			name: 'stock@1/count',
			kind: 'SPAN_KIND_SERVER',
			status: { code: 'STATUS_CODE_ERROR' },
		},
	];
	assert.partialDeepStrictEqual(parsed('trace', 'Trace', sent('traces')), {
		resourceSpans: [{ resource, scopeSpans: [{ spans }] }],
	});
	const logRecords = [
		{ traceId, severityNumber: 'SEVERITY_NUMBER_INFO', body: { stringValue: 'counting' } },
	];
	assert.partialDeepStrictEqual(parsed('logs', 'Logs', sent('logs')), {
		resourceLogs: [{ resource, scopeLogs: [{ logRecords }] }],
	});
	const histogram = {
		aggregationTemporality: 'AGGREGATION_TEMPORALITY_CUMULATIVE',
		dataPoints: [{ count: '1', bucketCounts: ['1'], explicitBounds: [0.0001, 10] }],
	};
	const metrics = [{ name: 'rpc.server.call.duration', unit: 's', histogram }];
	assert.partialDeepStrictEqual(parsed('metrics', 'Metrics', sent('metrics')), {
		resourceMetrics: [{ scopeMetrics: [{ metrics }] }],
	});
});
