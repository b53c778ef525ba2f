"""What a contract sends, parses and refuses, without an agent."""

import datetime
import importlib.util
import pickle
import unittest

import myelin
from myelin.contracts import _Misfit

if HAS_PYDANTIC := importlib.util.find_spec("pydantic") is not None:
    from pydantic import BaseModel, ConfigDict, Field, field_validator

    class Item(BaseModel):
        model_config = ConfigDict(strict=True, extra="forbid")
        order_id: int = Field(alias="orderId")
        day: datetime.date = datetime.date(2027, 1, 4)
        card: str = ""

        @field_validator("card")
        @classmethod
        def _unblocked(cls, card: str) -> str:
            if card:
                raise ValueError(f"{card} is blocked")
            return card


@unittest.skipUnless(HAS_PYDANTIC, "Pydantic is not installed")
class ContractValues(unittest.TestCase):
    def setUp(self):
        self.refund = myelin.contract("refund", input=list[Item], output=float)

    def refusal(self, side, value):
        with self.assertRaises(_Misfit) as caught:
            self.refund._dump(side, value)
        self.assertIsNone(caught.exception.__context__)
        return str(caught.exception)

    def test_a_model_travels_as_its_json_with_aliases(self):
        sent = self.refund._dump("input", [Item(orderId=7)])
        self.assertEqual(sent, [{"orderId": 7, "day": "2027-01-04", "card": ""}])
        self.assertEqual(self.refund._parse("input", sent), [Item(orderId=7)])

    def test_a_plain_value_travels_as_it_was_given(self):
        self.assertEqual(self.refund._dump("input", [{"orderId": 7}]), [{"orderId": 7}])

    def test_a_refusal_names_the_fields_and_leaves_out_their_values(self):
        self.assertEqual(
            self.refusal("input", [{"orderId": "seven", "card": "4111-1111"}]),
            'the input of "refund" does not fit its contract: '
            "[0].orderId: Input should be a valid integer; [0].card: Value error, … is blocked",
        )
        self.assertRegex(self.refusal("output", "many"), '^the answer of "refund"')

    def test_a_refusal_is_one_line_of_bounded_length(self):
        fields = {f"\n{index}" * 500: 1 for index in range(999)}
        self.assertRegex(self.refusal("input", [fields]), r"^.{100,1000}; and 995 more$")

    def test_a_contract_reaches_another_process(self):
        self.assertEqual(pickle.loads(pickle.dumps(self.refund))._parse("output", 1), 1.0)
