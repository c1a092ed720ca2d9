import { Order } from '@shop/contracts';
import { z } from 'zod';

/** An order with its owner; `null` before its first event. */
export const OrderState = Order.extend({ userId: z.string() }).nullable();
