import type { Command } from 'commander';

/** `flotilla route`: prints the path of a request through the gateway. */
export function addRoute(cli: Command): void {
	cli
		.command('route')
		.description('Show how the gateway would handle a request, without sending it')
		.argument('<METHOD>', 'the method, such as GET')
		.argument('<PATH>', 'the path, such as /v1/orders/1')
		.argument('[APP]', 'an app directory or module (default: the app in this directory)')
		.option('--json', 'print the route, authentication, rate limits and targets as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (method: string, path: string, app: string | undefined, options) => {
			const { printRoute } = await import('./route.ts');
			// Timers or servers of the imported module must not keep the process alive.
			process.exit(await printRoute({ method: method.toUpperCase(), path }, app, options));
		});
}

const EXAMPLES = `
Examples:
  flotilla route GET /v1/orders/1
  flotilla route POST /erp/orders --json

Exit codes: 0 there is a route, 1 there is none, 2 there is no app`;
