import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { parseImage } from '../image/reference.ts';
import type { DeployOptions, Target } from './deploy.ts';

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';

/** `flotilla deploy`: writes the files that run an app elsewhere. */
export function addDeploy(cli: Command): void {
	cli
		.command('deploy')
		.description('Generate deployment files for Kubernetes, Compose or systemd')
		.addArgument(
			new Argument(
				'<TARGET>',
				'the platform; github generates a workflow that deploys to Kubernetes',
			).choices(['kubernetes', 'compose', 'systemd', 'github']),
		)
		.argument('[APP]', 'a module, or a directory with flotilla.config.ts, app.ts or src/app.ts')
		.requiredOption('--out <DIR>', 'the output directory')
		.option(
			'--image <IMAGE>',
			'the container image with its tag; not needed for systemd',
			parseImage,
		)
		.addOption(
			new Option('--storage <KIND>', 'the kind of database (default: as configured)').choices([
				'sqlite',
				'postgres',
				'replicated',
			]),
		)
		.option(
			'--namespace <NAME>',
			'the namespace (default: the name of the app)',
			like(LABEL, 'shop-test'),
		)
		.option(
			'--gateway <NAME>',
			'the Kubernetes Gateway for the route, as [NAMESPACE/]NAME',
			like(`(?:${LABEL}/)?${LABEL}`, 'ingress/public'),
			'gateway',
		)
		.option(
			'--hostname <NAME>',
			'the host name of the route (default: all)',
			like(`(?:\\*\\.)?${LABEL}(?:\\.${LABEL})*`, 'shop.example'),
		)
		.option(
			'--console-tls <SECRET>',
			'a TLS secret of Kubernetes, with which the console serves HTTPS',
			like(`${LABEL}(?:\\.${LABEL})*`, 'console-tls'),
		)
		.option(
			'--trusted-proxies <LIST>',
			'the subnets of the proxies in front of the gateway; kubernetes requires them (default: as configured)',
		)
		.option(
			'--prometheus <URL>',
			'the Prometheus URL in the cluster, as http://SERVICE.NAMESPACE:PORT',
			like(`https?://${LABEL}(?:\\.${LABEL})+(?::\\d{1,4})?(?:/\\S*)?`, PROMETHEUS),
			PROMETHEUS,
		)
		.option('--config <FILE>', 'the configuration file (default: flotilla.config.ts)')
		.option('--check', 'write nothing; exit with 1 if a file is out of date')
		.option('--json', 'print one JSON object per file')
		.addHelpText('after', EXAMPLES)
		.action(async (target: Target, path: string | undefined, options: DeployOptions) => {
			const { deploy } = await import('./deploy.ts');
			process.exit(await deploy(target, path, options));
		});
}

const PROMETHEUS = 'http://prometheus-operated.monitoring:9090';

function like(pattern: string, example: string): (text: string) => string {
	return (text) => {
		if (new RegExp(`^${pattern}$`).test(text)) return text;
		throw new InvalidArgumentError(`Kubernetes does not take it. Write one such as ${example}.`);
	};
}

const EXAMPLES = `
Examples:
  flotilla deploy kubernetes --image registry.example/shop:1.4.0 --out k8s --trusted-proxies 10.0.0.0/8
  flotilla deploy kubernetes --image registry.example/shop:1.4.0 --out k8s --check
  flotilla deploy github --image registry.example/shop:1.4.0 --out .github/workflows
  flotilla deploy compose --image shop:1.4.0 --storage postgres --out .
  flotilla deploy systemd --out .

The command only writes files. It contacts no cluster, and writes no secret.
Exit codes: 0 done, 1 a checked file is out of date, 2 the configuration is rejected`;
