package wording

// NewAccountName says what another account name in a profile does.
const NewAccountName = "A new name is for new homes. Where you have a home or an account already, you keep its name, and all your files stay yours."
