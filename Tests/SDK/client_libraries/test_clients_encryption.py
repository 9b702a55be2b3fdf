"""AWS's DynamoDB Encryption Client: it encrypts and signs items before they leave the program."""
import os

import pytest
from boto3.dynamodb.types import Binary
from dynamodb_encryption_sdk.delegated_keys.jce import JceNameLocalDelegatedKey
from dynamodb_encryption_sdk.encrypted.table import EncryptedTable
from dynamodb_encryption_sdk.exceptions import SignatureVerificationError
from dynamodb_encryption_sdk.identifiers import EncryptionKeyType, KeyEncodingType
from dynamodb_encryption_sdk.material_providers.wrapped import (
    WrappedCryptographicMaterialsProvider,
)

from conftest import unique

US, EU = "us-east-1", "eu-west-1"


def key(algorithm):
    return JceNameLocalDelegatedKey(
        key=os.urandom(32), algorithm=algorithm, key_type=EncryptionKeyType.SYMMETRIC,
        key_encoding=KeyEncodingType.RAW)


def test_another_region_decrypts_an_item_and_notices_a_change(healthy):
    name, wrapping = unique("secrets"), key("AES")
    healthy.create_table(name, regions=[EU])
    provider = WrappedCryptographicMaterialsProvider(
        wrapping_key=wrapping, unwrapping_key=wrapping, signing_key=key("HmacSHA512"))
    plain = {region: healthy.resource(region).Table(name) for region in (US, EU)}
    item = {"pk": "a", "card": "4111 1111", "limit": 1500, "tags": {"x", "y"}, "more": {"list": [1, None]}}
    EncryptedTable(plain[US], provider).put_item(Item=item)
    healthy.converged(name)

    stored = plain[EU].get_item(Key={"pk": "a"}, ConsistentRead=True)["Item"]
    assert isinstance(stored["card"], Binary) and b"4111" not in stored["card"].value
    reader = EncryptedTable(plain[EU], provider)
    assert reader.get_item(Key={"pk": "a"}, ConsistentRead=True)["Item"] == item
    assert reader.scan(ConsistentRead=True)["Items"] == [item]

    plain[EU].put_item(Item={**stored, "limit": stored["card"]})
    with pytest.raises(SignatureVerificationError):
        reader.get_item(Key={"pk": "a"}, ConsistentRead=True)
