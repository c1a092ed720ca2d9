import type { CallContext } from '../call/call-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { AnyHandler } from './service.ts';

/** Counts the calls of a deprecated operation by calling service, so that its owner sees who has yet to move. */
export function countedIfDeprecated(
	{ service, version, name, deprecated }: Operation,
	run: AnyHandler,
	{ metrics }: Telemetry,
): AnyHandler {
	if (deprecated === undefined) return run;
	return (input: never, call: CallContext) => {
		const labels = { 'rpc.service': `${service}@${version}`, 'rpc.method': name };
		const counter = metrics.counter(
			'flotilla.deprecated_calls',
			'Calls of deprecated operations, by calling service; `outside` for callers through the gateway.',
			{ ...labels, caller: call.peer ?? 'outside' },
		);
		counter.value++;
		return run(input, call as never);
	};
}
