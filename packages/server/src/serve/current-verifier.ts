import type { Gateway, GatewayRules } from '@flotilla/gateway';
import { type App, FlotillaError, type Principal } from 'flotilla';
import { feature } from 'flotilla/feature';

/** Offers the verifier of a gateway in the operator API, so that a console needs neither the code of the app nor its keys. */
export class CurrentVerifier {
	#rules: GatewayRules | undefined;

	readonly feature: App['features'][number] = feature({
		name: 'gatewayVerifier',
		create: () => ({
			admin: async () => {
				const { administer, CredentialsAdmin } = await import('flotilla/admin');
				return administer(CredentialsAdmin, {
					queries: { verify: ({ token }) => this.#verify(token) },
				});
			},
		}),
	});

	/** Returns a gateway whose changes apply here too. */
	follow(gateway: Gateway, first: GatewayRules): Gateway {
		this.#rules = first;
		const reconfigure = async (rules: GatewayRules): Promise<void> => {
			await gateway.reconfigure(rules);
			this.#rules = rules;
		};
		return { ...gateway, reconfigure };
	}

	async #verify(token: string): Promise<Principal | undefined> {
		if (this.#rules !== undefined) return this.#rules.auth?.(token);
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'The gateway is starting.');
	}
}
