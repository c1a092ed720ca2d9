import { app } from 'flotilla';
import { bikes } from './bikes.ts';
import { rides } from './rides.ts';
import { wallets } from './wallets.ts';

/** Bike sharing with stations: riders top up a wallet, take a bike, and pay when it is docked. */
export default app('bikeshare', [bikes, rides, wallets]);
