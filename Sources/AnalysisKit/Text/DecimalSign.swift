/// What stands between the whole part of a number and its fraction. The other sign may stand between thousands.
public enum DecimalSign: Sendable {
    case point, comma
}
