import { addFlags, type ConfigSources, flagsOf } from '@flotilla/server';
import { Command, InvalidArgumentError, Option } from 'commander';
import { defaultOptions, type ShopOptions } from './app.ts';

/** The shop's own settings, beside those of `serve`. */
export interface ShopSettings extends ShopOptions {
	readonly requestsPerMinute: number;
}

export const defaultSettings: ShopSettings = { ...defaultOptions, requestsPerMinute: 1_200 };

const flags = ['port', 'host', 'trustedProxies', 'data', 'database', 'member', 'members'];

/** Parses the arguments of `npm start`. Exits after `--help` or a mistake. */
export function parseArguments(args: readonly string[]): {
	readonly settings: ShopSettings;
	readonly sources: ConfigSources;
} {
	const command = new Command('npm start --');
	addFlags(command, (name) => [...flags, 'logLevel', 'telemetry'].includes(name))
		.addOption(
			new Option('--checkout <KIND>', 'settles orders by events between services, or by a saga')
				.choices(['events', 'saga'])
				.default(defaultSettings.checkout)
				.env('SHOP_CHECKOUT'),
		)
		.addOption(
			new Option('--decline-above-minor <CENTS>', 'declines larger payments')
				.argParser(integer(0, Number.MAX_SAFE_INTEGER))
				.default(defaultSettings.declineAboveMinor)
				.env('SHOP_DECLINE_ABOVE_MINOR'),
		)
		.addOption(
			new Option(
				'--requests-per-minute <NUMBER>',
				'the rate limit of an address; half for a customer',
			)
				.argParser(integer(2, 1_000_000))
				.default(defaultSettings.requestsPerMinute)
				.env('SHOP_REQUESTS_PER_MINUTE'),
		)
		.addOption(
			new Option(
				'--mail-url <URL>',
				'the mail server for receipts, instead of a page that shows them',
			).env('SHOP_MAIL_URL'),
		);
	const parsed = command.parse(args, { from: 'user' }).opts<ShopSettings>();
	const { checkout, declineAboveMinor, requestsPerMinute, mailUrl } = parsed;
	// An `argParser` would quote the URL, which may contain a password.
	if (mailUrl !== undefined && !/^https?:$/.test(URL.parse(mailUrl)?.protocol ?? '')) {
		command.error('error: --mail-url and SHOP_MAIL_URL take an HTTP URL.');
	}
	return {
		settings: { checkout, declineAboveMinor, requestsPerMinute, ...(mailUrl && { mailUrl }) },
		sources: { flags: flagsOf(parsed) },
	};
}

function integer(min: number, max: number): (text: string) => number {
	return (text) => {
		if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
		throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
	};
}
