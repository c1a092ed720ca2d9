import type { GatewayTlsOptions, Verifier } from '@flotilla/gateway';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { AdminEndpoint } from 'flotilla/admin';
import type { InjectFault } from './faults.ts';

/** The sources of a console, and the access to it. */
export interface ConsoleOptions {
	/** Has the telemetry and the port. Close the console before it. */
	readonly collector: Collector;
	/** The directory of the collector. The console keeps its token and its audit log there. */
	readonly directory: string;
	/** Whether everybody on this machine is an operator; never with `NODE_ENV=production`. Others always sign in. */
	readonly isDevelopment: boolean;
	/** The PEM files with which the console serves only HTTPS. It follows their renewal. OTLP on its port stays plain. */
	readonly tls?: GatewayTlsOptions | undefined;
	/**
	 * Verifies other credentials than the console's own token, and gives the scope `viewer` or `operator`. By default a
	 * gateway of the app verifies tokens, which need `console:viewer` or `console:operator`.
	 */
	readonly auth?: Verifier | undefined;
	/** Returns the data directories of the processes whose work it shows. No other user may be able to write to them. */
	readonly dataDirectories: () => readonly string[];
	/** The operations port of any process of an app on other machines, whose work it shows too. */
	readonly remote?: AdminEndpoint | undefined;
	/** Injects a fault into one of these processes. If omitted, fault injection is disabled. */
	readonly injectFault?: InjectFault | undefined;
	/** Reports that the console cannot start. It tries again every 5 seconds. */
	readonly warn: (message: string) => void;
}
