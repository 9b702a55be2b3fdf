import Primitives
import SigV4
import Testing

@Suite("Refusals of signatures") struct RejectionTests {
    let plain: Example
    let presigned: Example

    static let mismatch = """
        InvalidSignatureException: The request signature we calculated does not match the \
        signature you provided. Check your AWS Secret Access Key and signing method. Consult the \
        service documentation for details.
        """
    static let unknown =
        "UnrecognizedClientException: The security token included in the request is invalid."
    static let missing =
        "MissingAuthenticationTokenException: Request is missing Authentication Token"
    static let incomplete = "IncompleteSignatureException: "
    static let invalid = "InvalidSignatureException: "

    init() throws {
        self.plain = try Example.named("list-tables")
        self.presigned = try Example.named("presigned-token")
    }

    func told(_ example: Example, at door: Door? = nil, after seconds: Int = 0) throws -> String {
        let fault = try (door ?? example.door).fault(example, after: seconds)
        return fault.map { "\($0.kind.rawValue): \($0.message)" } ?? "verified"
    }

    @Test("of several signature errors, the one that is checked first is reported") func order()
        throws
    {
        let steps = [
            ("Host:", "X-Amz-Security-Token:none\r\nHost:", Self.unknown),
            ("{}", "[]", Self.mismatch), ("AKIDEXAMPLE", "NOBODY", Self.unknown),
            ("/us-east-1/", "/mars/", Self.invalid + "Credential should be scoped to a valid"),
            (";host", "", Self.invalid + "'Host' must be a 'SignedHeader' in the AWS Authoriz"),
            ("T123600Z", "T113600Z", Self.invalid + "Signature expired"),
            ("SHA256", "SHA1", Self.incomplete + "Unsupported AWS 'algorithm': 'AWS4-HMAC-SHA1'"),
            ("Signature=", "S=", Self.incomplete + "Authorization header requires 'Signature'"),
            ("AWS4-", "AWS3-", Self.missing), ("Authorization:", "Other:", Self.missing),
        ]
        var example = self.plain
        for (old, new, start) in steps {
            example = example.with(old, new)
            let text = try self.told(example, at: self.plain.door)
            #expect(text.hasPrefix(start), "\(new)")
        }
        let type = SignatureError.unknownKey.typeName
        #expect(type == "com.amazon.coral.service#UnrecognizedClientException")
    }

    @Test("an incomplete Authorization header is reported with its missing parts and hash")
    func parts() throws {
        let text = "POST / HTTP/1.1\r\nHost:h\r\nAuthorization: AWS4-HMAC-SHA256\r\n\r\n"
        let expected = """
            IncompleteSignatureException: Authorization header requires 'Credential' parameter. \
            Authorization header requires 'Signature' parameter. Authorization header requires \
            'SignedHeaders' parameter. Authorization header requires existence of either a \
            'X-Amz-Date' or a 'Date' header. (Hashed with SHA-256 and encoded with Base64) \
            Authorization=YI2YWea8FSxnksZL2ETHbs5elHm9HQufxTLK0W0ffV0=
            """
        #expect(try self.told(Example(testDescription: "bare", text: text)) == expected)
    }

    @Test("an incomplete presigned query is reported with its missing parameters") func parameters()
        throws
    {
        let text = "POST /?X-Amz-Algorithm HTTP/1.1\r\nHost:h\r\n\r\n"
        let faults = ["Credential", "Signature", "SignedHeaders", "Date"].map {
            "AWS query-string parameters must include 'X-Amz-\($0)'. "
        }
        let expected = Self.incomplete + faults.joined() + "Re-examine the query-string parameters."
        #expect(try self.told(Example(testDescription: "bare", text: text)) == expected)
        let algorithm = Self.incomplete + "Unsupported AWS 'algorithm': 'AWS4-ECDSA-P256-SHA256'"
        #expect(try self.told(self.presigned.with("HMAC", "ECDSA-P256")) == algorithm)
        let both = """
            InvalidSignatureException: Found both 'X-Amz-Algorithm' as a query-string param and \
            'Authorization' as HTTP header.
            """
        #expect(try self.told(self.presigned.adding("Authorization: x")) == both)
    }

    @Test("all errors in a credential scope are reported together") func scope() throws {
        let scope = "/20150830/us-east-1/dynamodb/aws4_request"
        let expected = """
            InvalidSignatureException: Credential should be scoped to a valid region, not 'mars'. \
            Credential should be scoped to correct service: 'dynamodb'. Credential should be \
            scoped with a valid terminator: 'aws4_request', not 'end'. Date in Credential scope \
            does not match YYYYMMDD from ISO-8601 version of date from HTTP: '20150829' != \
            '20150830', from '20150830T123600Z'.
            """
        #expect(try self.told(self.plain.with(scope, "/20150829/mars/s3/end")) == expected)
        #expect(try self.told(self.plain.with(scope, "////")).hasPrefix(Self.invalid))
        for other in ["", "/", "///", "/a/b/c", "/////", scope + "/"] {
            let expected = """
                IncompleteSignatureException: Credential must have exactly 5 slash-delimited \
                elements, e.g. keyid/date/region/service/term, got 'AKIDEXAMPLE\(other)'
                """
            #expect(try self.told(self.plain.with(scope, other)) == expected)
        }
    }

    @Test("signed headers ascend, and the host is among them") func names() throws {
        for names in ["host;host", "host;;x", "host;a"] {
            #expect(try self.told(self.plain.with(";host", ";" + names)) == Self.mismatch)
        }
        let expected = Self.invalid + "'Host' must be a 'SignedHeader' in the AWS Authorization."
        #expect(try self.told(self.plain.with(";host", ";hosts")) == expected)
    }

    @Test("a date is in the basic format") func dates() throws {
        let dates = [
            "2015", "2015-08-30T12:36:00Z", "20151330T123600Z", "20150830T243600Z",
            "19690830T123600Z", "2015083xT123600Z",
        ]
        for date in dates {
            let expected = """
                IncompleteSignatureException: Date must be in ISO-8601 'basic format'. Got \
                '\(date)'. See http://en.wikipedia.org/wiki/ISO_8601
                """
            #expect(try self.told(self.plain.with("20150830T123600Z", date)) == expected)
        }
        for date in ["19700101T000000Z", "20000229T235959Z", "21000301T000000Z"] {
            let text = try self.told(self.plain.with("20150830T123600Z", date))
            #expect(text.split(separator: " ").contains(date[...]))
        }
        #expect(try self.told(self.plain.with("X-Amz-Date:", "Date:")) == Self.mismatch)
    }

    @Test("clocks may differ by as much as is allowed, and not a second more") func clock() throws {
        #expect(try self.plain.fault(after: 900) == nil)
        #expect(try self.plain.fault(after: -900) == nil)
        let late = """
            InvalidSignatureException: Signature expired: 20150830T123600Z is now earlier than \
            20150830T123601Z (20150830T125101Z - 15 min.)
            """
        #expect(try self.told(self.plain, after: 901) == late)
        let early = """
            InvalidSignatureException: Signature not yet current: 20150830T123600Z is still later \
            than 20150830T123559Z (20150830T122059Z + 15 min.)
            """
        #expect(try self.told(self.plain, after: -901) == early)
        let door = self.plain.door
        door.clockDifference = .seconds(5)
        #expect(try self.told(self.plain, at: door, after: 6).hasSuffix(" - 5 sec.)"))
    }

    @Test("a presigned request is valid until X-Amz-Expires") func lifetime() throws {
        #expect(try self.presigned.fault(after: 90) == nil)
        #expect(try self.told(self.presigned, after: 91).hasSuffix(" - 90 sec.)"))
        #expect(try self.presigned.fault(after: -900) == nil)
        #expect(try self.presigned.fault(after: -901)?.kind == .invalid)
        let week = self.presigned.with("Expires=90", "Expires=604800")
        #expect(try self.told(week, after: 3_601) == Self.mismatch)
        let expected = Self.incomplete + "X-Amz-Expires must be from 0 to 604800 seconds."
        for text in ["604801", "-1", "", "soon", "99999999999999999999"] {
            #expect(try self.told(self.presigned.with("Expires=90", "Expires=" + text)) == expected)
        }
    }

    @Test("a temporary key needs its token, until it expires") func tokens() throws {
        let door = Door(
            secret: SigningSecret(Door.secret, token: "to/ken+=", expiresAt: Door.time(60))
        )
        let other = Door(
            secret: SigningSecret(Door.secret, token: "to/ken+-", expiresAt: Door.time(0))
        )
        let expired = "ExpiredTokenException: The security token included in the request is expired"
        let unsigned = self.plain.adding("X-Amz-Security-Token: to/ken+=")
        for example in [try Example.named("token"), self.presigned, unsigned] {
            #expect(try door.fault(example, after: 59) == nil)
            #expect(try self.told(example, at: door, after: 60) == expired)
            #expect(try self.told(example, at: other) == Self.unknown)
            #expect(try self.told(example, at: self.plain.door) == Self.unknown)
        }
        #expect(try self.told(self.plain, at: door) == Self.unknown)
        #expect(
            try self.told(self.plain, at: Door(secret: SigningSecret("other"))) == Self.mismatch
        )
    }
}
