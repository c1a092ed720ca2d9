// Sends the telemetry of a process to any receiver of OTLP.

export { type OpenTelemetryOptions, openTelemetry } from './export/open-telemetry.ts';
export { limits } from './limits.ts';
