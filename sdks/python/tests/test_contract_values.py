"""What a contract sends, parses and refuses, without an agent."""

import datetime
import importlib.util
import pickle
import unittest
import uuid
from typing import Any, Literal

import myelin
from myelin import payloads
from myelin.contracts import _Misfit

if HAS_PYDANTIC := importlib.util.find_spec("pydantic") is not None:
    from pydantic import BaseModel, ConfigDict, Field, SecretStr, field_validator, model_validator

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

    class User(BaseModel):
        name: str

    class StoredUser(User):
        hash: SecretStr

    class Price(BaseModel):
        cents: int

        @field_validator("cents")
        @classmethod
        def _from_euros(cls, euros: int) -> int:
            return euros * 100

    class Renamed(User):
        @model_validator(mode="before")
        @classmethod
        def _rename(cls, given: dict[str, Any]) -> dict[str, Any]:
            return {"name": given.get("login")}

    class Patch(BaseModel):
        kind: Literal["patch"] = "patch"
        id: uuid.UUID = Field(default_factory=uuid.uuid4)
        name: str | None = None
        more: Any = None

    class Blob(BaseModel):
        model_config = ConfigDict(ser_json_bytes="base64")
        data: bytes


@unittest.skipUnless(HAS_PYDANTIC, "Pydantic is not installed")
class ContractValues(unittest.TestCase):
    def setUp(self):
        self.refund = myelin.contract("refund", input=list[Item], output=float)

    def refusal(self, side, value):
        with self.assertRaises(_Misfit) as caught:
            self.refund._dump(side, value)
        self.assertIsNone(caught.exception.__context__)
        return str(caught.exception)

    def test_defaults_travel_if_they_tell_the_options_of_a_union_apart(self):
        class Cat(BaseModel):
            meow: int = 1

        class Dog(BaseModel):
            bark: int = 1

        pets = myelin.contract("pets", input=Cat | Dog)
        self.assertEqual(pets._parse("input", pets._dump("input", Dog())), Dog())

    def test_a_model_travels_as_its_json_with_aliases(self):
        sent = self.refund._dump("input", [Item(orderId=7, day=datetime.date(2027, 1, 5))])
        self.assertEqual(sent, [{"orderId": 7, "day": "2027-01-05"}])
        self.assertEqual(self.refund._parse("input", sent), [Item(orderId=7, day=datetime.date(2027, 1, 5))])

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

    def test_only_declared_fields_leave(self) -> None:
        stored, ann = StoredUser(name="ann", hash="secret"), {"name": "ann"}
        for kind, given, leaves in [
            (User, stored, ann),
            (User, {**ann, "hash": "secret"}, ann),
            (list[User] | None, [stored, {**ann, "hash": "secret"}], [ann, ann]),
            (dict[int, User], {1: {**ann, "hash": "secret"}}, {"1": ann}),
            (Renamed, {"login": "ann", "hash": "secret"}, {"login": "ann"}),
            (Price, {"cents": 2, "hash": "secret"}, {"cents": 2}),
            (Patch, {"more": {"a": [{"b": 1}]}, "hash": "secret"}, {"more": {"a": [{"b": 1}]}}),
        ]:
            self.assertEqual(myelin.contract("user", output=kind)._dump("output", given), leaves)

    def test_a_model_that_would_arrive_changed_is_refused(self) -> None:
        for kind, given, path in [
            (StoredUser, StoredUser(name="ann", hash="secret"), "hash"),
            (StoredUser, {"name": "ann", "hash": SecretStr("secret")}, "hash"),
            (list[Price], [Price(cents=2)], r"\[0\].cents"),
            (Patch, Patch(more={"span": (1, 2)}), "more.span"),
        ]:
            with self.assertRaisesRegex(_Misfit, f": {path}: It would arrive changed"):
                myelin.contract("user", input=kind)._dump("input", given)
        with self.assertRaisesRegex(TypeError, " at hash: "):
            payloads.encode("user", StoredUser(name="ann", hash="secret"))

    def test_a_model_arrives_with_its_bytes_and_its_unset_fields(self) -> None:
        for given in (Blob(data=b"abc"), Patch(name=None)):
            sides = myelin.contract("any", input=type(given))
            self.assertEqual(sides._parse("input", sent := sides._dump("input", given)), given)
        self.assertEqual(sent, {"kind": "patch", "id": str(given.id), "name": None})
