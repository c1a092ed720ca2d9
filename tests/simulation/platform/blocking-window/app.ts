import { app, service } from 'flotilla';
import { accounts } from '../wallets/app.ts';
import { Dollars, Euros, Exchange } from '../wallets/contracts.ts';

/** An exchange that asks a server for its word after both votes, so that a simulation can stop it there. */
const exchange = service(
	Exchange,
	{ needs: { euros: Euros, dollars: Dollars }, migrations: [] },
	({ atomic, call }) => ({
		commands: {
			toDollars: (posting) =>
				atomic(async () => {
					await call.euros.withdraw(posting);
					await call.dollars.deposit(posting);
					await fetch('https://moment.example/votes-are-in');
					return posting;
				}),
			toEuros: (posting) => atomic(() => posting),
		},
	}),
);

const window = app('window', [accounts(Euros), accounts(Dollars), exchange]);
export default window;
