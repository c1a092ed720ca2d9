import type { Contract, Needs, RetryPolicy, Service } from 'flotilla';
import type { EventType } from 'flotilla/internal/connectors';

type EventName<C> =
	C extends Contract<string, infer D> ? keyof NonNullable<D['events']> & string : never;

/** How the server of an external service starts, and what it may use. */
export interface ExternalServiceOptions<N extends Needs = Needs> {
	/** The program and its arguments. Each instance of the service runs it, unless it has the setting `url`. */
	readonly command?: readonly [string, ...string[]];
	/** The working directory of `command`. Default: that of the process. */
	readonly directory?: string | URL;
	/** The image that `flotilla deploy` runs beside each instance, in place of `command`. */
	readonly image?: string;
	/** The services that the server calls or subscribes to. */
	readonly needs?: N;
	/** The events that it gets, by the name of their service in `needs`. */
	readonly on?: { readonly [Name in keyof N]?: readonly EventName<N[Name]>[] };
	/** How failed deliveries are retried. By default without end, with delays from 0.1 to 30 s. */
	readonly retry?: RetryPolicy;
	/** Creates the table `outbox` in this schema of the service's PostgreSQL database, and emits its rows as events. */
	readonly outbox?: { readonly schema: string };
	/** Default: `grpc` if the contract has `grpc`, otherwise `http`. */
	readonly protocol?: 'http' | 'grpc';
	/** The content of `contracts.lock.json`, which has the field numbers for gRPC. An imported contract needs none. */
	readonly lock?: object;
	/** The largest body or gRPC message that the server may send. Default: 16_777_216. */
	readonly responseBytes?: number;
}

/** The settings of an external service, after their validation. */
export interface SidecarSettings {
	readonly url?: string | undefined;
	readonly eventsUrl?: string | undefined;
	readonly token?: string | undefined;
	readonly listen?: string | undefined;
}

/** A result of `externalService()`. */
export interface SidecarService extends Service {
	readonly server: NonNullable<Service['server']> & {
		readonly options: ExternalServiceOptions;
		/** The events that the server gets. */
		readonly subscribed: readonly EventType[];
	};
}
