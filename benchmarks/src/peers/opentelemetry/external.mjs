// Calls a URL under OpenTelemetry's SDK, for tests/features/telemetry. Variables name the service and its collector.
import { ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { OTLPLogExporter } from '@opentelemetry/exporter-logs-otlp-http';
import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-http';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { detectResources, envDetector } from '@opentelemetry/resources';
import { BatchLogRecordProcessor, LoggerProvider } from '@opentelemetry/sdk-logs';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';

const resource = detectResources({ detectors: [envDetector] });
const traces = new TracerProvider({
	resource,
	spanProcessors: [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })],
});
const logs = new LoggerProvider({
	resource,
	processors: [new BatchLogRecordProcessor({ exporter: new OTLPLogExporter() })],
});
const metrics = new MeterProvider({
	resource,
	readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() })],
});

const span = traces.getTracer('test').startSpan('ask', { kind: SpanKind.CLIENT });
const { traceId, spanId } = span.spanContext();
await fetch(process.argv[2], { headers: { traceparent: `00-${traceId}-${spanId}-01` } });
logs
	.getLogger('test')
	.emit({ body: 'asked', severityNumber: 13, context: trace.setSpan(ROOT_CONTEXT, span) });
metrics.getMeter('test').createCounter('asked').add(3);
metrics.getMeter('test').createHistogram('weight').record(3);
span
	.setAttribute('sizes', [1, 2])
	.setStatus({ code: SpanStatusCode.ERROR, message: 'too few' })
	.end();
await Promise.all([traces, logs, metrics].map((provider) => provider.shutdown()));
