import { app } from 'flotilla';
import { bookings } from './bookings.ts';
import { flights } from './flights.ts';
import { loyalty } from './loyalty.ts';

export default app('airline', [flights, bookings, loyalty]);
