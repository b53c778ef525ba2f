"""The plan by which machines share the layers of a model."""

import random
import unittest
from dataclasses import replace

from myelin._layer_placement import Offer, copies_of, plan


def serving(first, size):
    return Offer(size, range(first, first + size), True)


def settle(offers, fixed, count, chance):
    """Each machine plans and loads at its own pace. Returns the number of moves."""
    for moves in range(200):
        planned = plan(offers, fixed, count)
        busy = [id for id, one in offers.items() if planned[id] != one.layers or not one.is_serving]
        if not busy:
            return moves
        id = chance.choice(busy)
        if offers[id].layers is not None and not offers[id].is_serving:
            offers[id] = replace(offers[id], is_serving=True)
        else:
            offers[id] = Offer(offers[id].capacity, planned[id])
    raise AssertionError(f"the machines keep moving: {offers}")


class Placement(unittest.TestCase):
    def test_machines_get_layers_by_their_memory(self):
        offers = {"a": Offer(5), "b": Offer(15), "c": Offer(10)}
        self.assertEqual(plan(offers, [], 30), {"b": range(15), "c": range(15, 25), "a": range(25, 30)})

    def test_layers_that_are_named_by_hand_count(self):
        self.assertEqual(plan({"a": Offer(10)}, [range(10), range(20, 30)], 30), {"a": range(10, 20)})

    def test_a_newcomer_becomes_a_spare_copy_and_moves_nobody(self):
        offers = {"a": serving(0, 10), "b": serving(10, 10), "c": serving(20, 10), "d": serving(0, 10)}
        planned = plan(offers | {"e": Offer(10)}, [], 30)
        self.assertEqual(planned, {id: one.layers for id, one in offers.items()} | {"e": range(10, 20)})

    def test_a_spare_copy_takes_over_from_a_machine_that_has_left(self):
        planned = plan({"a": serving(0, 10), "c": serving(20, 10), "d": serving(20, 10)}, [], 30)
        self.assertEqual(planned, {"a": range(10), "c": range(10, 20), "d": range(20, 30)})

    def test_no_machine_leaves_layers_to_one_that_is_still_loading(self):
        offers = {"a": serving(0, 10), "b": Offer(10, range(10)), "c": Offer(10, range(10))}
        self.assertEqual(plan(offers, [range(10, 20)], 20), dict.fromkeys("abc", range(10)))

    def test_only_one_machine_moves_at_a_time_for_a_spare_copy(self):
        planned = plan({"a": serving(0, 10), "b": serving(4, 2)}, [range(2, 12)] * 2 + [range(12, 22)], 22)
        self.assertEqual(planned["a"], range(10))

    def test_the_model_becomes_whole_whenever_the_memory_suffices(self):
        for seed in range(300):
            chance = random.Random(seed)
            count, offers = chance.randint(2, 40), {}
            for number in range(12):
                if offers and chance.random() < 0.4:
                    del offers[chance.choice(list(offers))]
                for more in range(chance.randint(0, 2)):
                    offers[f"{chance.random()}-{number}-{more}"] = Offer(chance.randint(1, count // 2))
                settle(offers, [], count, chance)
                missing = copies_of([one.layers for one in offers.values()], count).count(0)
                room = sum(one.capacity for one in offers.values())
                self.assertEqual(missing, max(0, count - room), f"seed {seed}")
