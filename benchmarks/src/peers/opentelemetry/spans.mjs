import { SpanKind } from '@opentelemetry/api';
import { TracerProvider } from '@opentelemetry/sdk-trace';

/** The SDK at its cheapest: no context manager, and a processor that only counts. */
export function recorder(name, attributes) {
	let count = 0;
	const counter = {
		onStart() {},
		onEnd: () => count++,
		async forceFlush() {},
		async shutdown() {},
	};
	const tracer = new TracerProvider({ spanProcessors: [counter] }).getTracer('bench');
	return {
		record: () => tracer.startSpan(name, { kind: SpanKind.SERVER, attributes }).end(),
		count: () => count,
	};
}
